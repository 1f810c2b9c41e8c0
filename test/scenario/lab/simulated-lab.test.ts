import assert from 'node:assert/strict';
import { before, beforeEach, describe, it } from 'node:test';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { fourLetterWord } from '../../../src/clients/zookeeper/four-letter-word.ts';
import { type LabMessage, MAX_STEP_MS } from '../../../src/console/api/lab-simulation.ts';
import { LATENCY_MS } from '../../../src/lab/simulated/transit.ts';
import { openSimulatedLab } from '../../support/simulated-lab.ts';

let lab: Awaited<ReturnType<typeof openSimulatedLab>>;
before(async () => {
  lab = await openSimulatedLab();
});

const resetSettings = () =>
  lab.simulation.set({ isPaused: false, speed: 1, isAutomatic: true, showsHeartbeats: false });
const frame = () => lab.simulation.frame();
const kindsOf = (messages: LabMessage[]) => [...new Set(messages.map(({ kind }) => kind))];
const start = (id: number) => lab.call('lab.control', { action: 'restart', role: 'zookeeper', id });

async function elapsedMs(work: () => Promise<unknown>) {
  const { nowMs } = frame();
  await work();
  return frame().nowMs - nowMs;
}

async function messagesWithin(ms: number) {
  const seen = new Map<number, LabMessage>();
  for (let leftMs = ms; leftMs > 0; leftMs -= LATENCY_MS / 2) {
    await lab.advance(LATENCY_MS / 2);
    for (const message of frame().messages) seen.set(message.id, message);
  }
  return [...seen.values()];
}

describe("the sample cluster of the lab's file", () => {
  before(() => lab.advance(3000));
  beforeEach(resetSettings);

  it("shows a record's produce request, replication, acknowledgement and fetch, for the shown topic only", async () => {
    const messages = await messagesWithin(2200);
    const kinds = kindsOf(messages.slice(messages.findIndex(({ kind }) => kind === 'produce')));
    assert.deepEqual(kinds.slice(0, 3), ['produce', 'follower-fetch', 'fetch-position']);
    assert.deepEqual(kinds.slice(3).sort(), ['consumer-fetch', 'produce-ack']);
    const topics = messages.flatMap((each) =>
      'partitions' in each ? each.partitions.map(({ topic }) => topic) : [],
    );
    assert.deepEqual([...new Set(topics)], ['orders']);
  });

  it('does not slow down for messages outside a lesson', async () => {
    for (let count = 0; count < 6; count++) assert.equal(await elapsedMs(() => lab.tick(200)), 200);
  });

  it('shows heartbeats on request', async () => {
    lab.simulation.set({ showsHeartbeats: true });
    const names = (await messagesWithin(7000)).flatMap((each) =>
      each.kind === 'heartbeat' ? each.name : [],
    );
    assert.deepEqual([...new Set(names)].sort(), ['Fetch', 'Heartbeat', 'PING', 'ping']);
  });

  it("responds to the console's calls and refuses bad input while paused", async () => {
    lab.simulation.set({ isPaused: true });
    assert.equal((await lab.call('lab.picture', {})).picture.brokers.length, 3);
    await assert.rejects(lab.call('lab.skip', { ms: -1 }), { code: 'BAD_INPUT', status: 400 });
  });
});

describe("the time of the lab's file", () => {
  beforeEach(async () => {
    resetSettings();
    await lab.call('lab.startLesson', { lesson: 'election' });
  });

  it('passes at the chosen speed, and not at all while paused', async () => {
    for (const speed of [1 / 100, 1, 10]) {
      lab.simulation.set({ speed });
      assert.equal(await elapsedMs(() => lab.tick(200)), 200 * speed);
    }
    lab.simulation.set({ isPaused: true });
    assert.equal(await elapsedMs(() => lab.tick(200)), 0);
  });

  it("slows from the moment a lesson's message is sent, and runs normally afterwards", async () => {
    for (const id of [1, 2]) await start(id);
    const firstProgress = new Map<number, number>();
    for (let count = 0; count < 40; count++) {
      const { messages, currentSpeed } = frame();
      const votes = messages.filter(({ kind }) => kind === 'vote');
      assert.equal(currentSpeed, votes.length > 0 ? 1 / 25 : 1);
      for (const { id, progress } of votes) if (!firstProgress.has(id)) firstProgress.set(id, progress);
      await lab.tick(100);
    }
    assert.ok(firstProgress.size >= 3 && Math.max(...firstProgress.values()) < 0.21);
    assert.equal(lab.lab.cluster.nodes.modeOf(2), 'leader');
    assert.equal(await elapsedMs(() => lab.tick(200)), 200);
  });

  it("keeps the reader's own speed while a lesson's messages travel", async () => {
    lab.simulation.set({ speed: 1 });
    for (const id of [1, 2]) await start(id);
    for (let count = 0; count < 5; count++) assert.equal(await elapsedMs(() => lab.tick(200)), 200);
    assert.equal(lab.lab.cluster.nodes.modeOf(2), 'leader');
  });

  it('does not make up for the hour in which the tab was hidden', async () => {
    assert.equal(await elapsedMs(() => lab.tick(3_600_000)), 250);
  });

  it('is skipped while paused, and stays paused', async () => {
    lab.simulation.set({ isPaused: true });
    const skippedMs = await elapsedMs(() => lab.call('lab.skip', { ms: 5000 }));
    assert.ok(skippedMs >= 5000 && skippedMs < 5010, `${skippedMs}`);
    assert.equal(await elapsedMs(() => lab.tick(200)), 0);
  });

  it('runs at the chosen speed when a lesson starts, even if it was paused', async () => {
    lab.simulation.set({ isPaused: true, speed: 10 });
    await lab.call('lab.startLesson', { lesson: 'election' });
    assert.equal(await elapsedMs(() => lab.tick(200)), 2000);
  });

  it('ends a step that finds no message', async () => {
    assert.equal(await elapsedMs(async () => assert.equal(await lab.simulation.step(), false)), MAX_STEP_MS);
  });

  it('delivers one vote per step', async () => {
    for (const id of [1, 2, 3]) await start(id);
    await lab.simulation.step();
    for (let step = 0; step < 6; step++) {
      const [first, ...others] = frame().messages;
      assert.equal(first?.kind, 'vote');
      assert.equal(await lab.simulation.step(), true);
      const ids = frame().messages.map(({ id }) => id);
      assert.ok(!ids.includes(first.id) && others.every(({ id }) => ids.includes(id)));
    }
    assert.equal(frame().isPaused, true);
  });
});

describe("the network of the lab's file", () => {
  beforeEach(async () => {
    resetSettings();
    await lab.call('lab.startLesson', { lesson: 'election' });
    for (const id of [1, 2]) await start(id);
    await lab.advance(2000);
  });

  async function connect(port: number) {
    const own = lab.lab.cluster.spawn('reader');
    const client = await lab.during(ZooKeeperClient.connect(own.env, { connectString: `localhost:${port}` }));
    await lab.advance(200);
    return { client, kill: own.kill };
  }

  it('shows a write from the client through a follower to the commit, and the watch that it fires', async () => {
    const { client } = await connect(2181);
    await lab.during(client.exists('/note', () => undefined));
    const created = client.create('/note');
    const messages = await messagesWithin(200);
    await created;
    assert.deepEqual(kindsOf(messages), ['write', 'forward', 'proposal', 'ack', 'commit', 'watch', 'reply']);
    assert.deepEqual(
      messages.flatMap((each) => ('zxid' in each ? each.zxid : [])),
      Array(3).fill('0x100000002'),
    );
    assert.deepEqual(messages[0]?.from, { role: 'client', name: 'reader' });
  });

  it('delivers a request whose sender is killed while it travels', async () => {
    const [sender, reader] = [await connect(2182), await connect(2182)];
    void sender.client.create('/note');
    await lab.advance(LATENCY_MS / 2);
    sender.kill();
    await lab.advance(200);
    assert.ok(await lab.during(reader.client.exists('/note')));
  });

  it('shows no message between an isolated server and the others', async () => {
    lab.simulation.set({ showsHeartbeats: true });
    await lab.call('lab.control', { action: 'isolate', role: 'zookeeper', id: 1 });
    await lab.advance(2 * LATENCY_MS);
    assert.deepEqual(await messagesWithin(3000), []);
  });

  it('carries bytes that it cannot decode', async () => {
    const { env } = lab.lab.cluster.spawn('reader');
    assert.match(`${await lab.during(fourLetterWord(env, undefined, 2182, 'srvr', {}))}`, /Mode: leader/);
  });
});
