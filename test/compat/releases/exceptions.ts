/** Where a recorded page does not run exactly as it was released. */
import assert from 'node:assert/strict';
import { type Block, find, withoutNeeds } from '../../support/docs/page.ts';
import type { Example } from '../../support/docs/recorded-examples.ts';

/** Output that a recorded page shows, and that differs today without breaking a program. */
interface ChangedOutput {
  /** Each starts with the number of its release. */
  readonly pages: readonly string[];
  readonly before: string;
  readonly now: string;
  readonly reason: string;
}

/** Only log lines, messages, help and additions belong here. Any other difference is a break to fix. */
const CHANGED_OUTPUT: readonly ChangedOutput[] = [
  {
    pages: ['1/README.md', '1/docs/quick-start.md'],
    before: 'Data       .../data\n',
    now: 'Data       .../data\nMetrics    http://127.0.0.1:.../metrics\nConsole    http://127.0.0.1:.../\n',
    reason: '`streamkeeper start` has added lines for the metrics endpoint and the console since release 2',
  },
  {
    pages: [
      '1/README.md',
      '1/docs/quick-start.md',
      '2/README.md',
      '2/docs/howto/docker-compose.md',
      '2/docs/quick-start.md',
      '2/docs/security.md',
    ],
    before: 'Kafka      127.0.0.1:9092\n',
    now: 'Kafka      127.0.0.1:9092\nRegistry   http...://127.0.0.1:8081\n',
    reason: '`streamkeeper start` has added a line for the schema registry since release 3',
  },
  {
    pages: ['2/docs/security.md'],
    before: '[*, salaries]',
    now: '[*, __consumer_offsets, __share_group_state, __transaction_state, salaries]',
    reason:
      'the list has added DENY ACLs: in release 2, any user of `--secure` could delete the internal topics',
  },
  {
    pages: ['2/docs/testkit-simulate.md'],
    before:
      'never came: ...\n...\nTo run it alone, give simulate { seed: ... }; with { verbose: true } it tells all.',
    now: 'never arrived: ...\n...\nTo run only this seed, pass { seed: ... } to simulate; add { verbose: true } for the full log.',
    reason: 'release 3 reworded the printed report; programs read the fields of `SimulationFailure`',
  },
  {
    pages: ['2/docs/testing.md', '3/docs/testing/test-kit.md'],
    before: `key: '7', value: '{"apples":2}' }\n`,
    now: `key: '7', value: '{"apples":2}' }\nRecent cluster events:\n...\n`,
    reason: "the message of a failed assertion has added lines for the cluster's recent events",
  },
];

/**
 * A break: these pages start their own registry on port 8081 after `streamkeeper start`. Programs of release 3 expect the
 * built-in registry on that port, so both cannot work. These pages run with the flag that upgrading.md names.
 */
const WITH_OWN_REGISTRY: readonly string[] = [
  '2/docs/howto/registry-timeouts-tls-headers.md',
  '2/docs/schema-registry.md',
];

function withoutBuiltInRegistry(page: Example): Example {
  const common = { page: page.name, line: 0 };
  const blocks: Block[] = [
    {
      ...common,
      language: 'sh',
      text: 'streamkeeper start --memory --no-console --no-metrics --no-schema-registry\n',
      directives: [{ kind: 'stays', name: 'servers' }],
    },
    { ...common, language: 'text', text: '...\nReady in ... s\n', directives: [] },
  ];
  return { ...page, needsServers: false, blocks: [...blocks, ...page.blocks] };
}

/** Release 1's test set this before it ran the blocks that needed Apache's broker. Its page on share groups says so in prose. */
const SHARE_GROUP_SETUP =
  'kafka-configs.sh --bootstrap-server 127.0.0.1:9092 --alter --group workers --add-config share.auto.offset.reset=earliest\n';

/** Release 1 ran some blocks only against Apache's broker. Ours has since gained the features that they use. */
function onOurBroker(page: Example): Example {
  if (!page.blocks.some((block) => find(block, 'needs')?.server === 'Apache 4.3')) return page;
  const setup: Block = { page: page.name, line: 0, language: 'sh', text: SHARE_GROUP_SETUP, directives: [] };
  return { ...page, blocks: [setup, ...page.blocks.map(withoutNeeds)] };
}

/** Applies the listed changes to the expected output of the pages. Throws if a change matches nothing. */
function withChangedOutput(pages: readonly Example[]): Example[] {
  const changed = new Map(pages.map((page) => [page.name, page]));
  for (const { pages: names, before, now, reason } of CHANGED_OUTPUT) {
    for (const name of names) {
      const page = changed.get(name);
      const outputs = page?.blocks.filter(
        ({ language, text }) => ['text', 'console'].includes(language) && text.includes(before),
      );
      assert(page !== undefined && outputs?.length, `${name} does not show the output to change: ${reason}`);
      const blocks = page.blocks.map((block) =>
        outputs.includes(block) ? { ...block, text: block.text.replaceAll(before, () => now) } : block,
      );
      changed.set(name, { ...page, blocks });
    }
  }
  return [...changed.values()];
}

export function withExceptions(pages: readonly Example[]): Example[] {
  return withChangedOutput(pages)
    .map(onOurBroker)
    .map((page) => (WITH_OWN_REGISTRY.includes(page.name) ? withoutBuiltInRegistry(page) : page));
}
