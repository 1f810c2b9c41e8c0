import assert from 'node:assert/strict';
import { join } from 'node:path';
import { createAdmin } from '../../../../src/clients/kafka/index.ts';
import type { Kind } from '../../../../tools/peers/ensemble.ts';
import type { Daemon } from '../../../../tools/peers/process.ts';
import { SecuredListeners } from '../../../../tools/peers/secured-listeners.ts';
import {
  freePorts,
  startApacheBroker,
  startOurBroker,
  startOurZooKeeper,
} from '../../../../tools/peers/targets.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import {
  brokerSettings,
  type Case,
  casesOf,
  FAILURE_DELAY_MS,
  LISTENERS,
  type Ports,
} from '../../logins/cases.ts';
import { type Client, foreignClients, type Seen } from '../../logins/clients.ts';
import type { Context, Scenario } from '../../scenario.ts';

/** Less than the delay of a failed login, so that a refusal that only one broker delays is found. */
const TOLERANCE_MS = FAILURE_DELAY_MS - 500;
const LIMIT_MS = { served: 60_000, refused: 20_000, 'cut off': 4000 } as const;

interface Stage {
  readonly ca: string;
  readonly apache: Ports;
  readonly ours: Ports;
}

interface Pair extends Case {
  readonly apache: Seen;
  readonly ours: Seen;
}

/** Without what differs from one connection to the next. */
function wordsOf({ text }: Seen): string {
  return text
    .replace(/127\.0\.0\.1:\d+/g, 'ADDRESS')
    .replace(/after \d+ms/g, 'after some ms')
    .replace(/\b[0-9A-F]{16}:error/g, 'error')
    .replace(/\d+\/\d+ brokers are down/, 'all brokers are down')
    .replace(/current time \S+/, 'current time')
    .trim();
}

async function sideBySide(client: Client, stage: Stage, cases: readonly Case[]): Promise<Pair[]> {
  const idOf = (name: string, kind: Kind): string => `${client.name}, ${name}, ${kind}`;
  const seen = await client.attempt(
    cases.flatMap(({ name, listener, login, end }) =>
      (['apache', 'ours'] as const).map((kind) => ({
        id: idOf(name, kind),
        address: `127.0.0.1:${stage[kind][listener]}`,
        ca: stage.ca,
        limitMs: LIMIT_MS[end],
        ...login,
      })),
    ),
  );
  const at = (name: string, kind: Kind): Seen =>
    seen.find(({ id }) => id === idOf(name, kind)) ?? assert.fail(`no line of ${idOf(name, kind)}`);
  return cases.map((each) => ({ ...each, apache: at(each.name, 'apache'), ours: at(each.name, 'ours') }));
}

const isApart = ({ end, apache, ours }: Pair): boolean =>
  end !== 'served' && Math.abs(apache.ms - ours.ms) > TOLERANCE_MS;

function isWrong({ end, apache, ours }: Pair): boolean {
  return wordsOf(apache) !== wordsOf(ours) || (ours.text === 'served') !== (end === 'served');
}

function describe(client: Client, { name, apache, ours }: Pair): string {
  const [theirs, mine] = [wordsOf(apache), wordsOf(ours)];
  const words = theirs === mine ? mine : `\n    Apache: ${theirs}\n    ours:   ${mine}`;
  return `${client.name}, ${name} (Apache ${apache.ms} ms, ours ${ours.ms} ms): ${words}`;
}

async function compare(
  { say }: Context,
  clients: readonly Client[],
  stage: Stage,
  cases: readonly Case[],
): Promise<void> {
  const runs = await Promise.allSettled(clients.map((client) => sideBySide(client, stage, cases)));
  const faults: string[] = [];
  for (const [index, client] of clients.entries()) {
    const first = runs[index] ?? assert.fail();
    if (first.status === 'rejected') {
      faults.push(String(first.reason));
      continue;
    }
    for (const pair of first.value) if (pair.end !== 'served') say(describe(client, pair));
    faults.push(...first.value.filter(isWrong).map((pair) => describe(client, pair)));
    // A busy machine may have delayed an attempt. Only timing differences are retried, now without the other
    // clients.
    let apart = first.value.filter((pair) => !isWrong(pair) && isApart(pair));
    for (let tries = 0; tries < 2 && apart.length > 0; tries++)
      apart = (await sideBySide(client, stage, apart)).filter(isApart);
    faults.push(...apart.map((pair) => describe(client, pair)));
  }
  assert.ok(faults.length === 0, `${faults.length} differences:\n${faults.join('\n')}`);
}

export const kafkaLoginsScenario: Scenario = {
  name: 'logins of foreign clients',
  shows:
    "Java, librdkafka, kafkajs and franz-go get in by every mechanism, and are refused in the same words and time as by Apache's broker",
  fullOnly: true,
  plan: { minutes: 3, isHeavy: true },
  async run(context) {
    const { toolbox } = context;
    const workspace = new Workspace();
    const daemons: Daemon[] = [];
    try {
      const clients = await foreignClients(toolbox, workspace);
      const security = new SecuredListeners(workspace);
      const [port = 0] = await freePorts(1);
      daemons.push(
        await startOurZooKeeper(toolbox, { dataDir: workspace.dir('zookeeper'), port, workspace }),
      );
      const start = async (name: string, kind: Kind): Promise<Ports> => {
        const free = await freePorts(LISTENERS.length);
        const ports = Object.fromEntries(LISTENERS.map((listener, i) => [listener, free[i]])) as Ports;
        await security.storeUsers(`127.0.0.1:${port}`, `/${name}`);
        const options = {
          logDir: workspace.dir(`logs-${name}`),
          port: ports.PLAINTEXT,
          zookeeper: `127.0.0.1:${port}/${name}`,
          config: brokerSettings(security, workspace.dir(`keys-${name}`), ports),
          workspace,
        };
        daemons.push(await (kind === 'ours' ? startOurBroker : startApacheBroker)(toolbox, options));
        await using admin = createAdmin({ bootstrapServers: `127.0.0.1:${ports.PLAINTEXT}` });
        await admin.createTopics([{ name: 'logins', partitions: 1, replicationFactor: 1 }]);
        return ports;
      };
      const stage = {
        ca: security.pki.writeTrustStore(join(workspace.path, 'ca.pem')),
        ours: await start('ours', context.which),
        apache: await start('apache', 'apache'),
      };
      const cases = casesOf(security, workspace.dir('keys-clients'));
      await compare(context, clients, stage, cases);
      const served = cases.filter(({ end }) => end === 'served').length;
      return `${clients.length} clients: ${served} ways in and ${cases.length - served} refusals each, as at Apache's broker`;
    } finally {
      for (const daemon of daemons.reverse()) await daemon.stop('SIGKILL');
      workspace.remove();
    }
  },
};
