import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RefusalLog } from '../../../../src/base/refusal-log.ts';
import type { DiskFile } from '../../../../src/env/disk.ts';
import type { FileSlice, FileSlices } from '../../../../src/kafka/log/common/file-slices.ts';
import { RecordFile } from '../../../../src/kafka/log/segment/record-file.ts';
import { ClientConnection } from '../../../../src/kafka/network/client-connection.ts';
import { PipelineBudget } from '../../../../src/kafka/network/pipeline-budget.ts';
import { ProduceBudget } from '../../../../src/kafka/network/produce-budget.ts';
import { RequestBudget } from '../../../../src/kafka/network/request-budget.ts';
import { ResponseMemoryPool } from '../../../../src/kafka/network/response-memory-pool.ts';
import { FakeConnection } from '../../../support/kafka/fake-connection.ts';
import { type LogEnv, logEnv } from '../../../support/kafka/log-env.ts';
import { settle } from '../../../support/settle.ts';

/** Chunks of 100 bytes, or 13 when memory is low. A response holds up to 200 bytes in memory. */
const BUDGET_BYTES = 6_400;
const PIECE_BYTES = 100;
const MIN_BYTES = 13;
const RECORDS = Buffer.from(Array.from({ length: 100 }, (_, i) => `record ${i}; `).join(''));

/** A broker that responds to `late` from a file of records, and to `ready` from memory. */
class Stage {
  readonly env: LogEnv = logEnv();
  readonly budget = new ResponseMemoryPool(BUDGET_BYTES);
  readonly slices: FileSlices;

  constructor() {
    const file = this.env.disk.open('/records', 'create');
    file.write([RECORDS], 0);
    this.slices = new RecordFile(file).slices;
  }

  client(connection = new FakeConnection(), isCommitted = true) {
    const { env, budget } = this;
    let slice: FileSlice | undefined;
    const client = new ClientConnection({
      env,
      connection,
      info: {
        id: 1,
        listenerName: 'PLAINTEXT',
        securityProtocol: 'PLAINTEXT',
        clientHost: '127.0.0.1',
        clientPort: 1,
        principal: 'User:ANONYMOUS',
        closeListeners: new Set<() => void>(),
        clientSoftware: { name: 'unknown', version: 'unknown' },
      },
      dispatcher: {
        dispatch: (request, _info, room) => {
          if (String(request) === 'next') return [Buffer.from('next')];
          const inMemory = Buffer.alloc(150, 'm');
          room?.take(inMemory.length);
          if (String(request) === 'ready') return [inMemory];
          slice = this.slices.take(0, RECORDS.length, isCommitted);
          room?.keep(slice);
          return [Buffer.from('head '), slice, Buffer.from(' between '), inMemory, Buffer.from(' end')];
        },
      },
      maxRequestBytes: 1000,
      requests: new RequestBudget(-1),
      pipelines: new PipelineBudget(),
      produces: new ProduceBudget(env.timers, -1),
      answers: budget,
      refusals: new RefusalLog(env),
      onClose: () => undefined,
    });
    client.admit();
    client.start();
    return { client, connection };
  }
}

const WHOLE = `head ${RECORDS} between ${'m'.repeat(150)} end`;
const request = (text: string) => Buffer.from(text);

async function takeAll(connection: FakeConnection): Promise<string> {
  for (let count = -1; count < connection.written.length; ) {
    count = connection.written.length;
    await connection.drain();
  }
  return connection.written.join('');
}

describe('a response that is not in memory', () => {
  it('is read as its client takes it, and the next request waits for it', async () => {
    const stage = new Stage();
    const { connection } = stage.client();
    connection.send(request('late'), request('next'));
    await settle();
    assert.deepEqual(connection.written, ['head ']);
    await connection.drain();
    assert.deepEqual(connection.written, ['head ', String(RECORDS.subarray(0, PIECE_BYTES))]);
    assert.ok(stage.budget.usedBytes <= 150 + 2 * PIECE_BYTES, 'one piece is with the socket, one waits');
    assert.equal(await takeAll(connection), `${WHOLE}next`);
    assert.equal(stage.budget.usedBytes, 0);
  });

  it('leaves its chunks to the next response, but not those that a socket or a read may still have', async (t) => {
    const stage = new Stage();
    const taken = t.mock.method(stage.budget, 'takeChunk');
    const made = () => new Set(taken.mock.calls.map(({ result }) => result?.buffer)).size;
    const gone = stage.client();
    gone.connection.send(request('late'));
    await settle();
    await gone.connection.drain();
    gone.client.destroy();
    assert.equal(made(), 2);
    for (const { connection } of [stage.client(), stage.client()]) {
      connection.send(request('late'));
      await settle();
      assert.equal(await takeAll(connection), WHOLE);
      assert.equal(made(), 4);
    }
  });

  it('holds nothing any more when its client goes away, whatever is in progress', async () => {
    for (const drains of [0, 1, 2, 5]) {
      const stage = new Stage();
      const { client, connection } = stage.client();
      connection.send(request('late'));
      for (let i = 0; i < drains; i++) await connection.drain();
      stage.slices.closeFile();
      client.destroy();
      assert.equal(stage.budget.usedBytes, 0);
      await settle();
      assert.equal(stage.budget.usedBytes, 0);
      assert.throws(() => stage.slices.file.read(Buffer.alloc(1), 0), /is closed/);
    }
  });

  it('closes the connection when the log was truncated below its end', async () => {
    const stage = new Stage();
    const { connection } = stage.client();
    connection.send(request('late'));
    await connection.drain();
    stage.slices.cut(RECORDS.length);
    await connection.drain();
    assert.equal(connection.isDestroyed, false, 'the cut was behind it');
    stage.slices.cut(RECORDS.length - 1);
    await connection.drain();
    assert.equal(connection.isDestroyed, true);
    assert.equal(stage.budget.usedBytes, 0);
  });

  it('is sent in small chunks when stalled clients have used up the memory', async () => {
    const stage = new Stage();
    const standing = Array.from({ length: 60 }, () => stage.client());
    for (const { connection } of standing) connection.send(request('late'));
    await settle();
    assert.ok(stage.budget.usedBytes <= BUDGET_BYTES);
    const rest = BUDGET_BYTES - stage.budget.usedBytes;
    assert.ok(stage.budget.take(rest));
    const { connection } = stage.client();
    connection.send(request('late'));
    assert.equal(await takeAll(connection), WHOLE);
    // The last write is the data that was in memory from the start.
    assert.ok(connection.written.slice(0, -1).every(({ length }) => length <= MIN_BYTES));
    for (const { client } of standing) client.destroy();
    await settle();
    assert.equal(stage.budget.usedBytes, rest);
  });

  it('counts as idle from its beginning once the log has given up its file', async () => {
    const stage = new Stage();
    const { client, connection } = stage.client();
    connection.send(request('late'));
    stage.env.time.advance(1000);
    await connection.drain();
    const nowMs = stage.env.time.monotonicMs();
    assert.equal(client.idleMs(nowMs), 0);
    stage.slices.closeFile();
    assert.equal(client.idleMs(nowMs), 1000);
  });
});

/** Accepts the given number of bytes from a file on each call. Undefined declines. */
class FileTakingConnection extends FakeConnection {
  takenBytes = 0;
  private readonly rooms: (number | undefined)[];

  constructor(...rooms: (number | undefined)[]) {
    super();
    this.rooms = rooms;
  }

  sendFile(file: DiskFile, position: number, length: number): Promise<number> | undefined {
    const room = this.rooms.length > 0 ? this.rooms.shift() : length;
    if (room === undefined) return undefined;
    const bytes = Buffer.alloc(Math.min(room, length));
    return file.readAsync(bytes, position).then((count) => {
      this.written.push(String(bytes));
      this.takenBytes += count;
      return count;
    });
  }
}

describe('a response on a connection that takes bytes from files', () => {
  const cases: [story: string, rooms: (number | undefined)[], takenBytes: number][] = [
    ['is not read at all where the socket has room', [], RECORDS.length],
    ['is read a small piece at a time where the socket is full', [300, 0, 7], RECORDS.length - 3 * MIN_BYTES],
    ['has a small piece reach beyond the end of its records', [RECORDS.length - 5], RECORDS.length - 5],
    ['is read from where the connection declines', [300, undefined], 300],
  ];
  for (const [story, rooms, takenBytes] of cases) {
    it(story, async () => {
      const stage = new Stage();
      const connection = new FileTakingConnection(...rooms);
      stage.client(connection);
      connection.send(request('late'), request('next'));
      assert.equal(await takeAll(connection), `${WHOLE}next`);
      assert.deepEqual([connection.takenBytes, stage.budget.usedBytes], [takenBytes, 0]);
    });
  }

  it('is read where its records are not committed', async () => {
    const connection = new FileTakingConnection();
    new Stage().client(connection, false);
    connection.send(request('late'));
    assert.equal(await takeAll(connection), WHOLE);
    assert.equal(connection.takenBytes, 0);
  });

  it('closes the connection when the log is truncated while the socket sends its records', async () => {
    const stage = new Stage();
    const connection = new FileTakingConnection();
    stage.client(connection);
    connection.send(request('late'));
    const draining = connection.drain();
    stage.slices.cut(0);
    await draining;
    assert.deepEqual([connection.isDestroyed, stage.budget.usedBytes], [true, 0]);
  });
});

it('a response in memory counts until its client has taken it', async () => {
  const stage = new Stage();
  const { connection } = stage.client();
  connection.send(request('ready'), request('next'));
  assert.equal(stage.budget.usedBytes, 150);
  assert.equal(connection.written.length, 1);
  await connection.drain();
  assert.equal(stage.budget.usedBytes, 0);
  assert.equal(connection.written.at(-1), 'next');
});
