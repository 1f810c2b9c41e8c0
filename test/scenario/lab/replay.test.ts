import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
// Node would otherwise read these in the middle of a run. The lab's file has them inline.
import '../../../src/cli/console/console-consumer.ts';
import '../../../src/cli/console/console-producer.ts';
import '../../../src/cli/kafka/topics.ts';
import '../../../src/kafka/server/metrics/serving-metrics.ts';
import { RUN_LIMITS } from '../../../src/console/api/lab-replay.ts';
import { eventKey } from '../../../src/console/api/timeline.ts';
import { decodeRun } from '../../../src/lab/simulated/recording/link.ts';
import type { Recording } from '../../../src/lab/simulated/recording/recording.ts';
import { actRandomly, shownState } from '../../support/lab-random-run.ts';
import { openSimulatedLab } from '../../support/simulated-lab.ts';

type Lab = Awaited<ReturnType<typeof openSimulatedLab>>;

const noticeOf = (lab: Lab) => lab.replay.status().notice?.code;
const runOf = (recording: unknown) => `test.${gzipSync(JSON.stringify(recording)).toString('base64url')}`;

async function linkOf(lab: Lab) {
  const link = await lab.replay.link();
  return typeof link === 'string' ? assert.fail(link) : link;
}

async function momentOf(lab: Lab) {
  const { nowMs, messages } = lab.simulation.frame();
  return { nowMs, messages, picture: (await lab.call('lab.picture', {})).picture };
}

async function stateOf(lab: Lab) {
  return { ...(await shownState(lab.call)), ...(await momentOf(lab)), events: lab.lab.events() };
}

async function startElection() {
  const lab = await openSimulatedLab({ lesson: 'election' });
  for (const id of [1, 2, 3]) await lab.call('lab.control', { action: 'restart', role: 'zookeeper', id });
  return lab;
}

describe("a link to a run of the lab's file", () => {
  for (const [seed, lesson] of [
    [1, null],
    [2, 'lock'],
  ] as const)
    it(`replays random actions to the same events, picture and terminal (${lesson ?? 'free play'})`, async () => {
      const lab = await openSimulatedLab({ lesson: lesson ?? undefined });
      const send = (name: string, input: object) => {
        void lab.fetch(`api/${name}`, { body: JSON.stringify(input) }).then((response) => response.text());
        return lab.tick(0);
      };
      await actRandomly({ ...lab, send }, seed, lesson, lesson === null ? 6 : 12);
      const replayed = await openSimulatedLab(await linkOf(lab));
      assert.equal(noticeOf(replayed), 'replayed');
      assert.deepEqual(await stateOf(replayed), await stateOf(lab));
    });

  it('begins at the last lesson start, with the tabs that were open then', async () => {
    const lab = await startElection();
    await lab.advance(500);
    const { tab } = await lab.call('lab.openTab', {});
    await lab.call('lab.enter', { tab, text: 'unfinished \\' });
    await lab.call('lab.startLesson', { lesson: 'majority' });
    await lab.call('lab.enter', { tab, text: 'zkCli.sh create /note' });
    await lab.advance(1000);
    const replayed = await openSimulatedLab(await linkOf(lab));
    assert.match(JSON.stringify(await replayed.call('lab.terminal', { tab })), /Created \/note/);
    assert.deepEqual(await stateOf(replayed), await stateOf(lab));
  });

  it('is not made for a run beyond the limits', async () => {
    const lab = await openSimulatedLab({ lesson: 'election' });
    await assert.rejects(lab.call('lab.enter', { tab: 1, text: 'x'.repeat(RUN_LIMITS.inputBytes) }));
    assert.equal(await lab.replay.link(), 'tooLarge');
  });
});

describe("the past of the lab's file", () => {
  it('is shown message by message, and a run continues from there as it did before', async () => {
    const lab = await startElection();
    const moments = [];
    for (let step = 0; step < 5; step++) {
      await lab.simulation.step();
      moments.push(await momentOf(lab));
    }
    await lab.replay.open(await linkOf(lab));
    for (const moment of moments.slice(0, -1).reverse()) {
      assert.ok(lab.replay.stepBack());
      assert.deepEqual(await momentOf(lab), moment);
    }
    await lab.simulation.step();
    assert.deepEqual(await momentOf(lab), moments[1]);
    await lab.replay.continueFrom();
    assert.deepEqual([noticeOf(lab), lab.replay.status().isRewound], ['replayed', false]);
    await lab.simulation.step();
    assert.deepEqual(await momentOf(lab), moments[2]);
  });

  it('continues from an event within a skip, between actions, and among the actions of one pause', async () => {
    const lab = await startElection();
    await lab.advance(2000);
    await lab.call('lab.control', { action: 'pause', role: 'zookeeper', id: 3 });
    await lab.call('lab.skip', {});
    const events = lab.lab.events();
    const leaders = events.filter((event) => event.type === 'role-changed' && event.role === 'leader');
    assert.equal(leaders.length, 2);
    for (const event of [leaders[1], leaders[0], events.find(({ type }) => type === 'lab-action')]) {
      assert.ok(event);
      await lab.replay.continueFrom(eventKey(event));
      assert.equal(noticeOf(lab), 'replayed');
      assert.ok(lab.replay.hasEvent(eventKey(event)));
      assert.ok(lab.simulation.frame().nowMs - event.timeMs <= 1);
    }
    assert.equal(lab.lab.events().filter(({ type }) => type === 'lab-action').length, 1);
  });
});

describe('a changed link', () => {
  let lab: Lab;
  let recording: Recording;
  before(async () => {
    lab = await startElection();
    await lab.advance(2000);
    recording = decodeRun((await linkOf(lab)).run ?? '', 'test') as Recording;
  });

  const withCalls = (count: number, name: string, body: object) => {
    const input = { kind: 'call', path: `api/${name}`, body: JSON.stringify(body) };
    return runOf({ ...recording, actions: Array(count).fill({ atMs: 0, checksum: 0, input }) });
  };

  it('is refused with the reason and its lesson, and the current run stays', async () => {
    const state = await stateOf(lab);
    for (const [code, run] of [
      ['otherBuild', 'other.any-format'],
      ['damaged', ''],
      ['damaged', runOf(recording).slice(0, -20)],
      ['damaged', runOf(null)],
      ['damaged', runOf({ ...recording, start: { ...recording.start, seed: 0.5 } })],
      ['damaged', runOf({ ...recording, end: { atMs: 5000, checksum: null } })],
      ['damaged', runOf({ ...recording, actions: [{ ...recording.actions[0], atMs: 1e12 }] })],
      ['damaged', withCalls(1, 'lab.reset', {})],
      ['damaged', withCalls(1, 'lab.skip/more', {})],
      ['tooLarge', `test.${'A'.repeat(RUN_LIMITS.linkCharacters)}`],
      ['tooLarge', runOf(' '.repeat(RUN_LIMITS.inputBytes))],
      ['tooLarge', withCalls(RUN_LIMITS.actions + 1, 'topics', {})],
      ['tooLong', runOf({ ...recording, end: { atMs: 1e12, checksum: 0 } })],
      ['tooLong', withCalls(RUN_LIMITS.minutes, 'lab.skip', { ms: 60_000 })],
      ['tooManyPartitions', withCalls(1, 'createTopic', { name: 'wide', partitions: 100_000 })],
    ]) {
      await lab.replay.open({ lesson: 'acks', run });
      assert.deepEqual(lab.replay.status().notice, { code, lesson: 'acks' });
    }
    await lab.replay.open({ lesson: 'constructor' });
    assert.equal(noticeOf(lab), 'unknownLesson');
    assert.deepEqual(await stateOf(lab), state);
  });

  it('reports that its replay has diverged', async () => {
    await lab.replay.open({ run: runOf({ ...recording, actions: recording.actions.slice(0, -1) }) });
    assert.equal(noticeOf(lab), 'diverged');
  });

  it('shows the progress of its replay, which can be stopped', async () => {
    const opened = lab.replay.open({ run: runOf({ ...recording, end: { atMs: 3_000_000, checksum: 0 } }) });
    while (lab.replay.status().progress === 0) await new Promise(setImmediate);
    lab.replay.stop();
    await opened;
    assert.equal(noticeOf(lab), 'stopped');
    assert.equal((await lab.call('lab.state', {})).lesson, 'election');
  });
});

describe('the partition budget', () => {
  type Call = readonly [name: string, body: object];
  let lab: Lab;
  let recording: Recording;
  before(async () => {
    lab = await openSimulatedLab();
    recording = decodeRun((await linkOf(lab)).run ?? '', 'test') as Recording;
  });

  const znode = (count: number) => {
    const partitions = { ...Array(count).fill([9]) };
    return { tab: 1, text: `zkCli.sh create /brokers/topics/z '${JSON.stringify({ partitions })}'` };
  };
  const topics = () => lab.lab.cluster.pictures.take().topics;
  const open = (calls: Call[], durationMs: number) => {
    const { atMs } = recording.end;
    const actions = calls.map(([name, body]) => ({
      atMs,
      checksum: 0,
      input: { kind: 'call', path: `api/${name}`, body: JSON.stringify(body) },
    }));
    return lab.replay.open({
      run: runOf({ ...recording, actions, end: { atMs: atMs + durationMs, checksum: 0 } }),
    });
  };
  const assertReset = async () => {
    await lab.call('lab.state', {});
    assert.deepEqual([noticeOf(lab), topics()], ['overBudget', ['clicks', 'orders']]);
  };

  it('counts znodes and clones, also during a skip', async () => {
    const clones = ['a', 'b', 'c', 'd'].map(
      (name): Call => ['cloneTopic', { source: 'orders', name, withRecords: false }],
    );
    await open(
      [['lab.enter', znode(RUN_LIMITS.partitions - 10)], ...clones, ['lab.skip', { ms: 2000 }]],
      2000,
    );
    await assertReset();
  });

  it('counts the requests that are in flight at the end of a link', async () => {
    await open([['lab.enter', znode(RUN_LIMITS.partitions)]], 0);
    assert.equal(noticeOf(lab), 'diverged');
    await lab.advance(1000);
    await assertReset();
  });

  it('lets a live run exceed it and continue from its past, but not be shared', async () => {
    await lab.call('lab.reset', {});
    await lab.call('lab.enter', znode(RUN_LIMITS.partitions));
    await lab.advance(1000);
    assert.equal(await lab.replay.link(), 'tooManyPartitions');
    await lab.replay.continueFrom();
    assert.deepEqual([noticeOf(lab), topics()], ['replayed', ['clicks', 'orders', 'z']]);
  });

  it('refuses a link that asks for many topics before it is replayed', async () => {
    await open(
      Array.from({ length: 9000 }, (_, n) => ['createTopic', { name: `t${n}`, partitions: 100 }]),
      20_000,
    );
    assert.equal(noticeOf(lab), 'tooManyPartitions');
  });

  it('allows a link that stays within it', async () => {
    // The sample topics have four partitions, and up to three internal topics have one each.
    await open(
      [
        ['lab.enter', znode(RUN_LIMITS.partitions - 7)],
        ['lab.skip', { ms: 1000 }],
      ],
      100,
    );
    assert.deepEqual([noticeOf(lab), topics()], ['diverged', ['clicks', 'orders', 'z']]);
  });
});
