import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { SimHost } from '../../../src/env/sim/sim-host.ts';
import { JOURNAL_DIRECTORY } from '../../../src/kafka/log/common/directory-names.ts';
import { readMetaProperties } from '../../../src/kafka/log/meta-properties.ts';
import { writeJournal } from '../../../src/migration/plan/journal.ts';
import { readProperties } from '../../../src/migration/plan/node-files.ts';
import { appendTransactions } from '../../../src/migration/zookeeper/data-directory.ts';
import { readZooKeeper } from '../../../src/migration/zookeeper/read-state.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { OpCode } from '../../../src/wire/zookeeper/op-codes.ts';
import { OPEN_ACL } from '../../../src/zookeeper/tree/acl-cache.ts';
import { makeUnreadable } from '../../support/damage-block.ts';
import { sweep } from '../../support/seeds.ts';
import { createSlowly } from '../../support/zookeeper/stored-server.ts';

import {
  damageZooKeeperLog,
  filesOf,
  isRefused,
  LOG,
  node,
  PARTITION,
  type Request,
  run,
  runKraft,
  SEGMENT,
  SOURCE,
  STATE,
  succeeds,
  withCluster,
  write,
} from './stopped-cluster.ts';

const MOVING = `{"topic_id":"AQAAAAAAAAAAAAAAAAAAAA","partitions":{"0":[1,2]},"adding_replicas":{"0":[2]}}`;

/** Runs a command, and returns the number of each disk call that follows a change of a file that is not temporary. */
async function stepsOf(host: SimHost, mode: 'apply' | 'undo', request: Request): Promise<number[]> {
  const steps: number[] = [];
  let [calls, previous, cancel] = [0, '', () => {}];
  const observe = (): void => {
    const files = [...host.disk.tree.files()].filter(([path]) => !path.endsWith('.tmp'));
    const sizes = files.map(([path, { size }]) => path + size).join();
    if (sizes !== previous) steps.push(calls);
    [calls, previous, cancel] = [calls + 1, sizes, host.disk.crashWithin(0, observe)];
  };
  cancel = host.disk.crashWithin(0, observe);
  await succeeds(host, mode, request);
  cancel();
  return steps;
}

async function killAt(host: SimHost, calls: number, command: () => Promise<unknown>): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    host.disk.crashWithin(calls, () => {
      host.kill();
      resolve();
    });
    command().then(() => reject(new Error(`finished before call ${calls}`)), reject);
  });
  host.restart();
}

/** What survives a power failure. */
async function durableState(host: SimHost, dataDir: string) {
  host.crash();
  const { state, isFenced } = await readZooKeeper(host.restart(), { ...SOURCE, dataDir });
  return { files: filesOf(host), state, isFenced };
}

/** Kills `first` at each step, and continues with each mode, and with one of them after a power failure. */
async function interruptEachStep(
  host: SimHost,
  copy: (from?: SimHost) => SimHost,
  first: 'apply' | 'undo',
  request: Request,
) {
  const isTo = request.direction === undefined;
  const dataDir = isTo ? '/zookeeper' : '/back/zookeeper';
  const undone = await durableState(host, dataDir);
  const reference = first === 'apply' ? copy() : host;
  await succeeds(reference, 'apply', request);
  const expected = { undo: undone, apply: await durableState(reference, dataDir) };
  const steps = await stepsOf(copy(), first, request);
  assert.ok(steps.length >= 8, `only ${steps.length} steps`);
  for (const [index, calls] of sweep(steps, 3).entries()) {
    const victim = copy();
    await killAt(victim, calls, () => run(victim, first, request));
    if (isTo && victim.env.disk.stat('/k1/bootstrap.checkpoint'))
      assert.ok((await readZooKeeper(victim.env, SOURCE)).isFenced, `unfenced at call ${calls}`);
    if (!isTo && victim.env.disk.stat(dataDir))
      assert.equal(victim.env.disk.stat('/k2/__cluster_metadata-0')?.kind, 'file');
    const check = async (each: SimHost, then: 'apply' | 'undo') => {
      await succeeds(each, then, request);
      assert.deepEqual(await durableState(each, dataDir), expected[then], `${then} after call ${calls}`);
    };
    for (const then of ['apply', 'undo'] as const) await check(copy(victim), then);
    victim.crash();
    victim.restart();
    await check(victim, index % 2 === 0 ? 'apply' : 'undo');
  }
}

describe('an interrupted conversion can be finished or undone', () => {
  for (const first of ['apply', 'undo'] as const) {
    it(`to-kraft --${first}`, () => withCluster((host, copy) => interruptEachStep(host, copy, first, {})));
    it(`from-kraft --${first}`, () =>
      withCluster(async (host, copy) => {
        await succeeds(host, 'apply');
        await interruptEachStep(host, copy, first, runKraft(host));
      }));
  }
});

describe('to-kraft', () => {
  const create = (path: string, data: string) => (host: SimHost) =>
    appendTransactions(host.env, SOURCE, () => [
      {
        type: OpCode.create,
        txn: { path, data: Buffer.from(data), acl: [...OPEN_ACL], ephemeral: false, parentCVersion: -1 },
      },
    ]);
  const file =
    (path: string, text = '') =>
    (host: SimHost) =>
      write(host.env.disk, path, text);
  const cases: [string, (host: SimHost) => unknown, RegExp][] = [
    ['a running broker', ({ env }) => env.disk.lock('/k2'), /in use.* \/ stop all brokers/],
    ['a reassignment', create('/brokers/topics/t', MOVING), /reassignment is in progress.* \/ ./],
    ['a damaged znode', create('/brokers/topics/t', '{'), /JSON.* \/ ./],
    ['a missing log directory', ({ env }) => env.disk.removeDirectory('/k2'), /does not exist \/ mount/],
    [
      'a full disk',
      ({ disk }) => Object.assign(disk.faults, { capacityBytes: disk.usedBytes() }),
      /full disk.* \/ free/,
    ],
    ['a missing replica', ({ env }) => env.disk.removeDirectory(LOG), /in-sync replicas without/],
    ['another cluster', file('/k2/meta.properties', 'cluster.id=other'), /belongs to cluster other/],
    ['another broker', file('/k2/meta.properties', 'broker.id=1'), /belongs to node 1, not 2/],
    [
      'another topic id',
      file(`${LOG}/partition.metadata`, `version: 0\ntopic_id: ${'A'.repeat(22)}`),
      /disagrees/,
    ],
    ['a damaged partition.metadata', file(`${LOG}/partition.metadata`), /without a valid/],
    ['outdated metadata', file(`${LOG}/leader-epoch-checkpoint`, '0\n2\n3 0\n9 1\n'), /metadata is older/],
    [
      'a replica after an unclean shutdown',
      (host) => host.env.disk.remove('/k1/.kafka_cleanshutdown'),
      /may lack records/,
    ],
    ['a future log', file(`${LOG}.abc-future/${SEGMENT}`), /move between log directories/],
    ['a foreign directory', file('/k1/backup/file'), /not partitions: [/\\]k1[/\\]backup/],
    ['an earlier metadata log', file(`/k1/__cluster_metadata-0/${SEGMENT}`), /earlier metadata log/],
    ['a journal', file(`/k1/${JOURNAL_DIRECTORY}/00000001.journal`), /only in a journal.*stop it cleanly/],
    ['an interrupted rename', file('/k1/.pending-rename'), /only Streamkeeper can recover/],
  ];
  for (const [name, prepare, reason] of cases) {
    it(`refuses ${name}, and changes nothing`, () =>
      withCluster(async (host) => {
        await prepare(host);
        await isRefused(host, 'apply', reason);
      }));
  }

  it('warns that the options of a repeated conversion have no effect', () =>
    withCluster(async (host) => {
      await succeeds(host, 'apply');
      assert.match(JSON.stringify((await run(host, 'apply')).findings), /changed options.*no effect/);
    }));

  it('changes nothing in a dry run', () =>
    withCluster(async (host) => {
      const before = filesOf(host, /^$/);
      assert.equal((await run(host, 'dry-run')).outcome, 'ready');
      assert.deepEqual(filesOf(host, /^$/), before);
    }));

  it("refuses a bad sector in ZooKeeper's log, also in a dry run", () =>
    withCluster(async (host) => {
      const file = await damageZooKeeperLog(host, (server) => createSlowly(server, 40));
      for (const mode of ['dry-run', 'apply'] as const)
        await isRefused(host, mode, /log\.\w+ is damaged: it is unreadable at byte \d+.*restore a backup/);
      makeUnreadable(file, 0);
      assert.match(JSON.stringify((await run(host, 'dry-run')).findings), /EIO.*log\..*Check the disk/);
    }));

  it("refuses a gap in ZooKeeper's log, although a power failure can have caused it", () =>
    withCluster(async (host) => {
      await damageZooKeeperLog(host, (server) => server.create(40, 100));
      for (const mode of ['dry-run', 'apply'] as const)
        await isRefused(host, mode, /\d+ intact transaction\(s\) follow an unreadable part of .*log\./);
    }));

  it('plans again if the old cluster changed after an interruption', () =>
    withCluster(async (host) => {
      const progress = (text: string) => assert.doesNotMatch(text, /^fencing/);
      await assert.rejects(run(host, 'apply', { progress }), /--apply or --undo/);
      await create(
        '/config/groups/later',
        '{"version":1,"config":{"share.isolation.level":"read_committed"}}',
      )(host);
      await succeeds(host, 'apply');
      assert.ok(host.env.disk.readFile('/k1/bootstrap.checkpoint').includes('later'));
    }));

  it('warns about a KIP-848 member until it is deleted', () =>
    withCluster(async (host) => {
      const member = { timestamp: 0, key: Buffer.from('\0\x05\0\x03app\0\x01m'), value: Buffer.alloc(2) };
      const report = async () => JSON.stringify((await run(host, 'dry-run')).findings);
      write(host.env.disk, `${LOG}/${SEGMENT}`, buildBatch([member]));
      assert.match(await report(), /KIP-848 groups: app/);
      write(host.env.disk, `${LOG}/${SEGMENT}`, buildBatch([member, { ...member, value: null }]));
      assert.doesNotMatch(await report(), /KIP-848/);
    }));

  it('warns about group records that cannot be read, and converts the cluster', () =>
    withCluster(async (host) => {
      const batch = buildBatch([{ timestamp: 0, key: Buffer.from('\0\x05\0\x7fapp'), value: null }]);
      write(host.env.disk, `${LOG}/${SEGMENT}`, batch);
      const { outcome, findings } = await run(host, 'apply');
      const finding = findings.find(({ message }) => message.includes(SEGMENT));
      assert.deepEqual([outcome, finding?.severity], ['applied', 'warning']);
    }));

  it('refuses unclean leader election in the config of another host', () =>
    withCluster(async (host) => {
      await succeeds(host, 'apply', { nodes: [node(1)] });
      const nodes = [node(2, node(2).properties.set('unclean.leader.election.enable', 'true'))];
      await isRefused(host, 'apply', /out-of-sync/, { nodes, out: '/second', plan: '/kraft/plan.json' });
    }));

  it('keeps the fence of a later conversion when an interrupted one is repeated or undone', () =>
    withCluster(async (host) => {
      const progress = (text: string) => assert.doesNotMatch(text, /^fencing/);
      await assert.rejects(run(host, 'apply', { progress }));
      await succeeds(host, 'apply', { out: '/later' });
      await isRefused(host, 'undo', /converted again/);
      await isRefused(host, 'apply', /already converted/);
    }));

  it('does not resume an interrupted conversion after from-kraft', () =>
    withCluster(async (host) => {
      const { journal } = await run(host, 'apply');
      assert.ok(journal);
      writeJournal(host.env.disk, '/kraft', { ...journal, phase: 'activating' });
      await succeeds(host, 'apply', runKraft(host));
      await isRefused(host, 'apply', /already converted/);
    }));

  it('converts other hosts with the plan, and undoes them first', () =>
    withCluster(async (host) => {
      const first = { nodes: [node(1)] };
      const second = { nodes: [node(2)], out: '/second' };
      const planned = { ...second, plan: '/kraft/plan.json' };
      const before = filesOf(host);
      await succeeds(host, 'apply', first);
      await isRefused(host, 'apply', /already converted.*--plan/, second);
      await succeeds(host, 'apply', planned);
      const config = readProperties(host.env.disk, '/second/server-2.properties');
      assert.equal(config.get('controller.quorum.voters'), '1@host:19093');
      await isRefused(host, 'undo', /--other-hosts-undone/, first);
      await isRefused(host, 'undo', /already in KRaft mode.*--out/, { ...first, out: '/mistyped' });
      await succeeds(host, 'undo', planned);
      await succeeds(host, 'undo', { ...first, otherHostsUndone: true });
      assert.deepEqual(filesOf(host), before);
    }));
});

describe('from-kraft', () => {
  it('takes the log of a controller on another host from a copy, and converts that host with the plan', () =>
    withCluster(async (host) => {
      await succeeds(host, 'apply');
      const { nodes = [], ...back } = runKraft(host);
      const first = { ...back, nodes: nodes.slice(1) };
      await isRefused(host, 'apply', /controllers 1.*--metadata-copy/, first);
      await succeeds(host, 'apply', { ...first, metadataCopies: ['/k1'], zookeeperConnect: 'zk:1' });
      await succeeds(host, 'apply', {
        ...back,
        nodes: nodes.slice(0, 1),
        out: '/other',
        plan: '/back/plan.json',
      });
      assert.equal(
        readProperties(host.env.disk, '/other/server-1.properties').get('zookeeper.connect'),
        'zk:1',
      );
      assert.equal(readMetaProperties(host.env.disk, '/k1')?.brokerId, 1);
    }));

  it('refuses a streams group until it is deleted', () =>
    withCluster(async (host) => {
      await succeeds(host, 'apply');
      const back = runKraft(host);
      const group = { timestamp: 0, key: Buffer.from('\0\x11\0\x03app'), value: Buffer.alloc(2) };
      write(host.env.disk, `${LOG}/${SEGMENT}`, buildBatch([group]));
      await isRefused(host, 'apply', /streams groups: app/, back);
      write(host.env.disk, `${LOG}/${SEGMENT}`, buildBatch([group, { ...group, value: null }]));
      await succeeds(host, 'apply', back);
    }));

  it('converts directories that to-kraft can convert again; neither is undone after writes', () =>
    withCluster(async (host) => {
      const { disk } = host.env;
      await succeeds(host, 'apply');
      assert.throws(() => readMetaProperties(disk, '/k2'), /KRaft/);
      const back = runKraft(host);
      await isRefused(host, 'undo', /have written.*from-kraft/);
      await succeeds(host, 'apply', back);
      assert.deepEqual(readMetaProperties(disk, '/k2'), { clusterId: 'cluster', brokerId: 2 });
      await isRefused(host, 'undo', /converted again/);
      write(disk, `${LOG}/leader-epoch-checkpoint`, '0\n1\n5 1\n');
      await isRefused(host, 'undo', /have written.*to-kraft/, back);
      await succeeds(host, 'apply', { source: { ...SOURCE, dataDir: '/back/zookeeper' } });
      assert.equal(disk.stat('/k1/__cluster_metadata-0'), undefined);
      const { state } = await run(host, 'dry-run', { ...runKraft(host), out: '/back-again' });
      assert.deepEqual(
        [new Set(state?.acls), state?.nextProducerId],
        [new Set(STATE.acls), STATE.nextProducerId],
      );
      assert.ok((state?.topics[0]?.partitions[0]?.leaderEpoch ?? 0) > PARTITION.leaderEpoch + 3);
    }));
});
