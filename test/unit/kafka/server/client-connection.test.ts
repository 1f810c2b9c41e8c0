import { strict as assert } from 'node:assert';
import { describe, test } from 'node:test';
import { RefusalLog } from '../../../../src/base/refusal-log.ts';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { closeConnection, noResponse } from '../../../../src/kafka/api/common/handler.ts';
import { ClientConnection } from '../../../../src/kafka/network/client-connection.ts';
import { PipelineBudget } from '../../../../src/kafka/network/pipeline-budget.ts';
import { ProduceBudget } from '../../../../src/kafka/network/produce-budget.ts';
import { RequestBudget } from '../../../../src/kafka/network/request-budget.ts';
import type { DispatchResult } from '../../../../src/kafka/network/request-dispatcher.ts';
import { ResponseMemoryPool } from '../../../../src/kafka/network/response-memory-pool.ts';
import { ApiKey } from '../../../../src/wire/kafka/apis.ts';
import { frame } from '../../../../src/wire/kafka/frame.ts';
import { RequestHeader } from '../../../../src/wire/kafka/headers.ts';
import { ProduceRequest } from '../../../../src/wire/kafka/messages/00-produce.ts';
import { FakeConnection } from '../../../support/kafka/fake-connection.ts';
import { logEnv } from '../../../support/kafka/log-env.ts';

function request(apiKey: number, name: string): Buffer {
  const head = Buffer.alloc(2);
  head.writeInt16BE(apiKey);
  return Buffer.concat([head, Buffer.from(name)]);
}

const produce = (name: string) => request(ApiKey.Produce, name);
const metadata = (name: string) => request(ApiKey.Metadata, name);

/** A server whose responses the test triggers. */
function serve(
  requests = new RequestBudget(-1),
  produces?: ProduceBudget,
  pipelines = new PipelineBudget(0),
) {
  const connection = new FakeConnection();
  const begun: string[] = [];
  const answers = new Map<string, (result: DispatchResult) => void>();
  const stores = new Map<string, (() => void) | undefined>();
  const env = logEnv();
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
      dispatch(bytes, _connection, _room, _trace, onStored) {
        const name = String(bytes.subarray(2)).trimEnd();
        begun.push(name);
        stores.set(name, onStored);
        if (name.startsWith('now')) return [Buffer.from(name)];
        return new Promise((resolve) => answers.set(name, resolve));
      },
    },
    maxRequestBytes: produces === undefined ? 1000 : 10_000_000,
    requests,
    pipelines,
    produces: produces ?? new ProduceBudget(env.timers, -1),
    answers: new ResponseMemoryPool(1_000_000),
    refusals: new RefusalLog(env),
    onClose: () => undefined,
  });
  client.admit();
  client.start();
  const answer = async (name: string, result: DispatchResult = [Buffer.from(name)]) => {
    answers.get(name)?.(result);
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { client, connection, begun, answer, store: (name: string) => stores.get(name)?.() };
}

describe('requests of one connection', () => {
  test('that are Produce do not wait for the replicas of those before them, and get responses in order', async () => {
    const { connection, begun, answer } = serve();
    connection.send(produce('a'), produce('b'), produce('now c'));
    assert.deepEqual(begun, ['a', 'b', 'now c']);
    await answer('b');
    assert.deepEqual(connection.written, []);
    await answer('a');
    assert.deepEqual(connection.written, ['a', 'b', 'now c']);
  });

  test('begin one after the other when they are not all Produce', async () => {
    const { connection, begun, answer } = serve();
    connection.send(produce('a'), metadata('b'), produce('c'), metadata('now d'));
    assert.deepEqual(begun, ['a']);
    await answer('a');
    assert.deepEqual(begun, ['a', 'b']);
    await answer('b');
    assert.deepEqual(begun, ['a', 'b', 'c']);
    await answer('c');
    assert.deepEqual(connection.written, ['a', 'b', 'c', 'now d']);
  });

  test('leave no gap for one that wants no response, and end where one closes the connection', async () => {
    const { connection, answer } = serve();
    connection.send(produce('a'), produce('b'), produce('c'), produce('d'));
    await answer('b', noResponse);
    await answer('c', closeConnection);
    await answer('d');
    assert.equal(connection.isDestroyed, false);
    await answer('a');
    assert.deepEqual(connection.written, ['a']);
    assert.equal(connection.isDestroyed, true);
  });

  test('that want no response are all served when the client goes, and none when it is sent away', (context) => {
    const withAcks = (acks: number, correlationId: number, requestApiVersion = 3) =>
      Buffer.concat([
        RequestHeader.at(1).encode({
          requestApiKey: ApiKey.Produce,
          requestApiVersion,
          correlationId,
          clientId: '',
        }),
        ProduceRequest.at(3).encode({ acks, timeoutMs: 1, topicData: [] }),
      ]);
    const silent: Buffer[] = Array.from({ length: 100 }, (_, index) => withAcks(0, index));
    const others = [metadata('between'), withAcks(1, 0), withAcks(0, 0, 99), withAcks(0, 0, -1), produce('')];
    const names = silent.map((bytes) => String(bytes.subarray(2)));
    const start = context.mock.method(FakeConnection.prototype, 'start');
    const [going, sentAway] = [serve(), serve()];
    for (const { connection } of [going, sentAway]) connection.send(...silent.toSpliced(80, 0, ...others));
    sentAway.client.destroy();
    for (const call of start.mock.calls) call.arguments[0].close();
    assert.deepEqual(going.begun, names);
    assert.deepEqual(sentAway.begun, names.slice(0, 64));
  });

  test('exceed 64 in flight within a budget that all connections share, until their responses have left', async () => {
    const pipelines = new PipelineBudget(40_000);
    const [first, second] = [serve(undefined, undefined, pipelines), serve(undefined, undefined, pipelines)];
    const names = Array.from({ length: 100 }, (_, i) => `${i}`);
    for (const { connection } of [first, second]) connection.send(...names.map(produce));
    assert.deepEqual([first.begun.length, second.begun.length], [74, 64]);
    // Neither responses that wait behind the first nor a disconnect free the budget.
    for (const name of names.slice(1)) await first.answer(name);
    first.client.destroy();
    await second.answer('0');
    assert.deepEqual([first.begun.length, second.begun.length], [74, 65]);
    await first.answer('0');
    await second.answer('1');
    assert.equal(second.begun.length, 76);
  });

  test('are no longer read when too many wait', async () => {
    const { connection, begun, answer } = serve();
    const names = Array.from({ length: 128 }, (_, i) => `${i}`);
    connection.send(...names.map(produce));
    assert.equal(begun.length, 64);
    assert.equal(connection.isPaused, true);
    await answer('0');
    assert.equal(begun.length, 65);
    assert.equal(connection.isPaused, false);
  });

  test('count as activity while they are in flight', async () => {
    const { client, connection, answer } = serve();
    connection.send(produce('a'));
    assert.equal(client.idleMs(1e9), 0);
    await answer('a');
    assert.ok(client.idleMs(1e9) > 0);
  });
});

describe('requests that exceed the available memory', () => {
  const large = Buffer.concat(frame([produce('x'.repeat(500))]));
  const halves = [large.subarray(0, 200), large.subarray(200)] as const;

  test('are not read until others have their responses, and then in order', async () => {
    const requests = new RequestBudget(400);
    const [first, second, third] = [serve(requests), serve(requests), serve(requests)];
    for (const { connection } of [first, second, third]) connection.receive(halves[0]);
    const paused = () => [first, second, third].map(({ connection }) => connection.isPaused);
    assert.deepEqual(paused(), [false, true, true]);
    first.connection.receive(halves[1]);
    assert.deepEqual(paused(), [false, true, true], 'it is being answered');
    await first.answer('x'.repeat(500));
    assert.deepEqual(paused(), [false, false, true]);
    second.client.destroy();
    assert.deepEqual(paused(), [false, false, false]);
    third.connection.receive(halves[1]);
    await third.answer('x'.repeat(500));
    assert.equal(requests.usedBytes, 0);
  });

  test('do not block small requests of others, and leave no trace when they are invalid', async () => {
    const requests = new RequestBudget(400);
    const [one, other] = [serve(requests), serve(requests)];
    one.connection.receive(halves[0]);
    other.connection.send(metadata('now'), metadata('later'));
    assert.deepEqual(other.connection.written, ['now']);
    await other.answer('later');
    one.client.destroy();
    other.connection.receive(Buffer.from([0x7f, 0, 0, 0]));
    assert.equal(other.connection.isDestroyed, true);
    assert.equal(requests.usedBytes, 0);
  });
});

describe('the memory limit for Produce requests', () => {
  function limitedTo(limitBytes: number) {
    const sim = new Simulation({ seed: 1 });
    const budget = new ProduceBudget(sim.host('broker').env.timers, limitBytes);
    /** Opens a connection that has sent the start of a request named `a`. */
    const begin = (bytes: number, kind = produce) => {
      const served = serve(undefined, budget);
      const whole = Buffer.concat(frame([kind('a'.padEnd(bytes))]));
      served.connection.receive(whole.subarray(0, 100));
      return { finish: () => served.connection.receive(whole.subarray(100)), whole, ...served };
    };
    return { sim, begin };
  }
  const paused = (...all: { connection: FakeConnection }[]) =>
    all.map(({ connection }) => connection.isPaused);

  test('admits requests larger than itself one at a time, and connections take turns', async () => {
    const { begin } = limitedTo(100_000);
    const [first, second, third] = [begin(200_000), begin(200_000), begin(200_000)];
    assert.deepEqual(paused(first, second, third), [false, true, true]);
    first.connection.receive(Buffer.concat([first.whole.subarray(100), first.whole.subarray(0, 100)]));
    assert.deepEqual(paused(first, second, third), [true, true, true]);
    assert.equal(second.client.idleMs(1e9), 0);
    await first.answer('a');
    assert.deepEqual(paused(first, second, third), [true, false, true]);
    second.finish();
    assert.deepEqual(second.begun, ['a']);
    await second.answer('a');
    assert.deepEqual(paused(first, third), [true, false]);
    third.client.destroy();
    assert.deepEqual(paused(first), [false]);
  });

  test('does not delay fetches, heartbeats, controller requests or small Produce requests', () => {
    const { begin } = limitedTo(100_000);
    begin(200_000).finish();
    const others = [ApiKey.Fetch, ApiKey.Heartbeat, ApiKey.LeaderAndIsr].map((key) =>
      begin(500_000, (name) => request(key, name)),
    );
    assert.deepEqual(paused(...others, begin(16_384), begin(200_000)), [false, false, false, false, true]);
  });

  test('is released once, when the records are stored, although the response still waits', async () => {
    const { begin } = limitedTo(100_000);
    const [replicating, second, third] = [begin(200_000), begin(200_000), begin(200_000)];
    replicating.finish();
    replicating.store('a');
    assert.deepEqual(paused(second, third), [false, true]);
    assert.deepEqual(replicating.connection.written, []);
    await replicating.answer('a');
    assert.deepEqual(paused(second, third), [false, true]);
  });

  test('cannot be filled by one producer whose disk has stalled', () => {
    const { begin } = limitedTo(4_000_000);
    const stalled = begin(600_000);
    stalled.finish();
    assert.deepEqual(paused(stalled), [false]);
    stalled.connection.send(produce('b'.padEnd(600_000)));
    assert.deepEqual(paused(stalled, begin(600_000)), [true, false]);
    stalled.store('a');
    assert.deepEqual(paused(stalled), [false]);
  });

  test('is held for one second by each sender that stalls, whose request still passes', async () => {
    const { sim, begin } = limitedTo(100_000);
    await sim.run(async () => {
      const [first, second, third] = [begin(200_000), begin(200_000), begin(200_000)];
      await sim.advance(1100);
      assert.deepEqual(paused(first, second, third), [false, false, true]);
      await sim.advance(1100);
      assert.deepEqual(paused(first, second, third), [false, false, false]);
      first.finish();
      assert.deepEqual(first.begun, ['a']);
      third.client.destroy();
      assert.deepEqual(paused(begin(200_000)), [true], 'the complete request counts again');
    });
  });

  test('is not held by a producer that waits for its quota', () => {
    const { begin } = limitedTo(100_000);
    const throttled = begin(200_000);
    throttled.client.info.mutedUntilMs = 1e9;
    throttled.finish();
    assert.deepEqual(paused(throttled, begin(200_000)), [true, false]);
    throttled.client.destroy();
  });

  test('counts the request of a closed connection until it completes', async () => {
    const { begin } = limitedTo(100_000);
    const [gone, next] = [begin(200_000), begin(200_000)];
    gone.finish();
    gone.client.destroy();
    assert.deepEqual(paused(next), [true]);
    await gone.answer('a');
    assert.deepEqual(paused(next), [false]);
  });
});
