import assert from 'node:assert/strict';
import { it } from 'node:test';
import { openOrCreateAsync } from '../../../src/env/off-thread.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { type EventCursor, EventHistory } from '../../../src/events/history.ts';
import { EventFile } from '../../../src/storage/event-file.ts';
import { replaceFile } from '../../../src/storage/replace-file.ts';

const PATH = '/data/.cluster-events';

/** A server that only records events, on a simulated disk that can append. */
class Server {
  readonly sim = new Simulation({ seed: 1 });
  readonly host = this.sim.host('server');
  history = new EventHistory({ kind: 'zookeeper', id: 1 }, this.host.env.clock);
  file: EventFile | undefined;
  isHeld = true;
  tearsWrites = false;

  /** Kills the process, and starts another. */
  async restart(id = 1, clusterId: string | null = 'a') {
    this.host.kill();
    await this.sim.advance(10);
    const env = this.host.restart();
    env.disk.makeDirectory('/data');
    env.disk.appendAsync = async (path, bytes) => {
      const file = await openOrCreateAsync(env.disk, path);
      file.write([this.tearsWrites ? bytes.subarray(0, -20) : bytes], file.size());
      file.close();
      if (this.tearsWrites) throw new Error('EIO');
    };
    this.history = new EventHistory({ kind: 'zookeeper', id }, env.clock);
    this.history.record({ type: 'server-started', cause: 'startup' });
    const checkHeld = () => assert.ok(this.isHeld);
    this.file = EventFile.create(env, {
      history: this.history,
      directory: '/data',
      ...(clusterId !== null && { clusterId }),
      checkHeld,
    });
    this.file?.start();
    await this.sim.advance(1000);
  }

  async stop() {
    this.history.record({ type: 'server-stopped', cause: 'shutdown' });
    await this.file?.close();
  }

  record(...groups: string[]) {
    for (const group of groups) this.history.record({ type: 'group-deleted', cause: 'expired', group });
  }

  async store(...groups: string[]) {
    this.record(...groups);
    await this.sim.advance(1000);
  }

  /** Reads in pages of one event. */
  groups(cursor: EventCursor | null = null): string {
    const page = this.history.read(cursor, 1);
    const text = page.events.map((event) => ('group' in event ? event.group : '')).join('');
    return page.more ? text + this.groups(page.cursor) : text;
  }

  gaps() {
    return this.history
      .read()
      .gaps.map(({ cause }) => cause)
      .join();
  }

  warnings() {
    return this.sim.logLines.filter(({ level }) => level === 'warn').length;
  }

  content() {
    return this.host.env.disk.readFile(PATH).toString();
  }
}

function scenario(name: string, test: (server: Server) => Promise<void>) {
  it(`the event file ${name}`, () => {
    const server = new Server();
    return server.sim.run(async () => {
      await server.restart();
      await server.store('a');
      await test(server);
      server.host.kill();
    });
  });
}

scenario('keeps events across a crash and a shutdown, and names both periods', async (server) => {
  await server.restart();
  server.record('b');
  await server.stop();
  const before = server.history.read().events;
  await server.restart();
  const { events, dropped, gaps } = server.history.read();
  assert.deepEqual(events.slice(0, -1), before);
  assert.deepEqual(
    [server.groups(), server.gaps(), dropped, server.warnings()],
    ['ab', 'start,crash,shutdown', 0, 0],
  );
  assert.deepEqual(gaps?.at(-1), {
    cause: 'shutdown',
    fromMs: before.at(-1)?.timeMs,
    toMs: server.history.startId,
  });
});

scenario('gives a reader each event once, even if it has events that were not stored', async (server) => {
  const behind = server.history.read().cursor;
  await server.store('b');
  server.record('x', 'y', 'z');
  const ahead = server.history.read().cursor;
  server.isHeld = false;
  await server.restart();
  const unknown = server.history.read().cursor;
  server.isHeld = true;
  await server.restart();
  await server.store('c');
  await server.restart();
  server.record('d');
  assert.deepEqual(
    [behind, ahead, unknown].map((cursor) => server.groups(cursor)),
    ['bcd', 'cd', 'cd'],
  );
});

scenario('loses only the damaged line and the torn last one', async (server) => {
  await server.store('b', 'c', 'd');
  replaceFile(server.host.env.disk, PATH, Buffer.from(server.content().replace('"b"', '"x"').slice(0, -5)));
  await server.restart();
  await server.store('e');
  await server.restart();
  assert.deepEqual([server.groups(), server.gaps()], ['ace', 'dropped,crash,crash']);
});

scenario('retries a failed write, with one warning and no duplicates', async (server) => {
  server.tearsWrites = true;
  server.record('b', 'c');
  await server.sim.advance(100_000);
  server.tearsWrites = false;
  await server.sim.advance(31_000);
  await server.restart();
  assert.deepEqual([server.groups(), server.gaps(), server.warnings()], ['abc', 'start,crash', 1]);
});

scenario('is not replaced while it cannot be read', async (server) => {
  server.host.disk.faults.outOfDescriptors = true;
  await server.restart();
  await server.store('b');
  assert.deepEqual([server.groups(), server.gaps()], ['b', 'unread']);
  server.host.disk.faults.outOfDescriptors = false;
  await server.sim.advance(31_000);
  assert.equal(server.groups(), 'ab');
});

for (const [subject, fault] of Object.entries<(server: Server) => unknown>({
  'an almost full disk': ({ host }) => Object.assign(host.disk.faults, { capacityBytes: 1_000_000 }),
  'a directory that was taken over': (server) => Object.assign(server, { isHeld: false }),
})) {
  scenario(`is not written on ${subject}`, async (server) => {
    const before = server.content();
    fault(server);
    await server.store('b');
    await server.stop();
    assert.deepEqual([server.content(), server.groups(), server.warnings()], [before, 'ab', 1]);
  });
}

scenario('delays a shutdown on a hung disk by a second, and is not written afterwards', async (server) => {
  const before = server.content();
  const resume = server.host.disk.stall();
  await server.store('b');
  const beganMs = server.sim.nowMs;
  await server.stop();
  assert.ok(server.sim.nowMs - beganMs < 1100);
  resume();
  await server.sim.advance(60_000);
  assert.deepEqual([server.content(), server.warnings()], [before, 1]);
});

scenario('of another server or cluster is replaced', async (server) => {
  await server.restart(2);
  await server.store('b');
  await server.restart(2);
  assert.equal(server.groups(), 'b');
  await server.restart(2, 'other');
  assert.deepEqual([server.groups(), server.gaps(), server.warnings()], ['', 'start', 2]);
});

scenario('of a standalone server that joins an ensemble is replaced without a warning', async (server) => {
  server.host.env.disk.remove(PATH);
  await server.restart(0, null);
  await server.restart(1, null);
  assert.equal(server.warnings(), 0);
  assert.match(server.content(), /zookeeper 1/);
});

scenario('is written again after it was deleted', async (server) => {
  server.host.env.disk.remove(PATH);
  await server.store('b');
  await server.restart();
  assert.equal(server.groups(), 'ab');
});

scenario('stays within its limit, and many events of one kind do not evict the others', async (server) => {
  const topic = 't'.repeat(249);
  for (let round = 0; round < 7; round++) {
    for (let i = 0; i < 900; i++)
      server.history.record({ type: 'topic-deleted', cause: 'requested', controllerEpoch: 1, topic });
    await server.sim.advance(1000);
    assert.ok(server.content().length <= 2 * 1024 * 1024);
  }
  const before = server.history.read();
  await server.restart();
  const { events, dropped } = server.history.read();
  assert.deepEqual([events.slice(0, -1), dropped, server.gaps()], [before.events, 5300, 'dropped,crash']);
});

scenario('keeps the newest events of a history that is larger than its limit', async (server) => {
  await server.store(...Array.from({ length: 75 }, () => 'g'.repeat(32_000)), 'z');
  assert.ok(server.content().length <= 2 * 1024 * 1024);
  await server.restart();
  assert.ok(server.groups().endsWith('gz'));
  assert.equal(server.gaps(), 'dropped,crash');
});
