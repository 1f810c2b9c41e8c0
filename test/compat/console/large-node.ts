import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectZooKeeper, type ZooKeeperClient } from '../../../src/clients/zookeeper/index.ts';
import { startOurs } from '../../../tools/peers/targets.ts';
import { Workspace } from '../../../tools/workspace.ts';
import type { Scenario } from '../scenario.ts';
import { type Visit, visitConsole } from './browser.ts';

const CHILDREN = 100_000;
const ROUNDS = 5;

/** Of 36 characters, and in no order. */
const nameOf = (at: number) =>
  `${(Math.imul(at, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0')}-session-of-customer-${`${at}`.padStart(7, '0')}`;

async function fill(zk: ZooKeeperClient, path: string, count: number): Promise<void> {
  await zk.create(path, `data of ${path}`);
  for (let from = 0; from < count; from += 2000) {
    const length = Math.min(2000, count - from);
    await zk.multi(
      Array.from({ length }, (_, at) => ({ op: 'create', path: `${path}/${nameOf(from + at)}` })),
    );
  }
}

/** Milliseconds by the page's own clock from choosing a node until its data is shown, and until its children are. */
async function opening({ page, open }: Visit, path: string): Promise<[number, number]> {
  await open('znodes?path=/zookeeper');
  await page.reload();
  await page.getByRole('treeitem', { name: 'quota' }).waitFor();
  return page.evaluate(`(async () => {
    const until = (holds) => new Promise((resolve) => {
      const look = () => (holds() ? resolve(Math.round(performance.now() - began)) : requestAnimationFrame(look));
      look();
    });
    const began = performance.now();
    location.hash = '#/znodes?path=${path}';
    return [
      await until(() => document.querySelector('pre')?.textContent === 'data of ${path}'),
      await until(() => document.querySelector('[data-path^="${path}/"]')),
    ];
  })()`);
}

async function timesOf(visit: Visit, path: string) {
  const rounds: [number, number][] = [];
  while (rounds.length < ROUNDS) rounds.push(await opening(visit, path));
  const [nodeMs = 0, childrenMs] = ([0, 1] as const).map(
    (part) => rounds.map((round) => round[part]).sort((a, b) => a - b)[ROUNDS >> 1],
  );
  return {
    nodeMs,
    text: `node ${nodeMs} ms, children ${childrenMs} ms (first time ${rounds[0]?.join(' and ')})`,
  };
}

/** Up to 500 children a second come and go. */
async function churn(zk: ZooKeeperClient, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const paths = Array.from({ length: 10 }, (_, at) => `/large/passing-${at}`);
    await Promise.all([
      ...paths.map((path) => zk.create(path)),
      ...paths.map((path) => zk.delete(path)),
      sleep(20),
    ]);
  }
}

async function measure(visit: Visit, zk: ZooKeeperClient): Promise<string> {
  const { page, open, look } = visit;
  const small = await timesOf(visit, '/small');
  const large = await timesOf(visit, '/large');
  const calm = new AbortController();
  const churning = churn(zk, calm.signal);
  try {
    const busy = await timesOf(visit, '/large');
    await zk.create('/large/0');
    await page.locator('[data-path="/large/0"]').waitFor();
    await open('znodes?path=/large&tab=children&from=99900');
    await page.getByText(/99,901–99,950 of 100,0/).waitFor();
    await look('znodes-large');
    await page.getByLabel('Filter by name').fill('customer-0099999');
    await page.getByRole('link', { name: nameOf(99_999) }).click();
    await page.getByRole('treeitem', { name: nameOf(99_999), selected: true }).waitFor();
    await open('znodes?path=/large&tab=search&by=data&text=nothing');
    await page.getByText(/found in [1-9].*Searching/).waitFor();
    await page.getByRole('button', { name: 'Stop' }).click();
    await page.getByText('Stopped.').waitFor();
    const result = `10 children: ${small.text}; ${CHILDREN}: ${large.text}; while they come and go: ${busy.text}`;
    assert.ok(Math.max(large.nodeMs, busy.nodeMs) < 2 * small.nodeMs + 100, result);
    return result;
  } finally {
    calm.abort();
    await churning;
  }
}

export const largeNodeScenario: Scenario = {
  name: 'console, large node',
  shows: 'a node with 100,000 children opens as fast as one with 10, also while children come and go',
  fullOnly: true,
  async run({ toolbox }) {
    const workspace = new Workspace('console-large-node');
    const cluster = await startOurs(toolbox, { data: workspace.dir('data') });
    try {
      await using zk = await connectZooKeeper({ connectString: cluster.zookeeper });
      await fill(zk, '/small', 10);
      await fill(zk, '/large', CHILDREN);
      const args = ['-z', cluster.zookeeper];
      return await visitConsole({ toolbox, workspace }, { args, pictures: 'ours' }, (visit) =>
        measure(visit, zk),
      );
    } finally {
      await cluster.stop('SIGKILL');
      workspace.remove();
    }
  },
};
