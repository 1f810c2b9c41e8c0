import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type ConnectionInfo,
  type HandlerResult,
  noResponse,
} from '../../../../src/kafka/api/common/handler.ts';
import { RequestThrottle } from '../../../../src/kafka/network/request-throttle.ts';
import { ClientQuotas } from '../../../../src/kafka/quota/client-quotas.ts';
import type { RequestMeter } from '../../../../src/kafka/quota/request-meter.ts';
import { Sensors } from '../../../../src/kafka/quota/sensors.ts';
import { ApiKey } from '../../../../src/wire/kafka/apis.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';

const HOUR_MS = 3_600_000;

describe('sensors', () => {
  it('are few however many names come, and one that is in use stays', () => {
    const sensors = new Sensors(() => ({}));
    const steady = sensors.of('steady', 0);
    for (let index = 0; index < 100_000; index++) {
      sensors.of(`client-${index}`, 0);
      if (index % 5000 === 0) assert.equal(sensors.of('steady', 0), steady);
    }
    assert.ok(sensors.size < 20_000, `${sensors.size}`);
  });

  it('are fewer where names are long', () => {
    const sensors = new Sensors(() => ({}));
    for (let index = 0; index < 1000; index++) sensors.of(`${index}`.padEnd(16_000, 'x'), 0);
    assert.ok(sensors.size < 600, `${sensors.size}`);
  });

  it('last for an hour without use, and not for ever', () => {
    const sensors = new Sensors(() => ({}));
    const first = sensors.of('a', HOUR_MS - 1);
    assert.equal(sensors.of('a', 2 * HOUR_MS - 2), first);
    sensors.of('b', 4 * HOUR_MS);
    assert.equal(sensors.size, 1);
  });
});

/** A broker's throttle under a clock that moves when a request takes time, and a user with 2 % of the thread. */
class Bench {
  nowMs = 0;
  readonly connection: ConnectionInfo = {
    id: 0,
    listenerName: 'PLAINTEXT',
    securityProtocol: 'PLAINTEXT',
    clientHost: 'client',
    clientPort: 1,
    principal: 'User:CN=a:b',
    clientSoftware: { name: 'test', version: '1' },
    closeListeners: new Set(),
  };
  /** Of the last request. */
  meter: RequestMeter | undefined;
  private readonly throttle: RequestThrottle;

  constructor() {
    const windows = { samples: 11, windowMs: 1000 };
    const quotas = new ClientQuotas(windows, windows);
    quotas.request.set({ user: 'CN=a:b', clientId: undefined }, 2);
    this.throttle = new RequestThrottle({ nowMs: () => this.nowMs, monotonicMs: () => this.nowMs }, quotas);
  }

  serve(apiKey: number, request: object, busyMs: number, answer: unknown): HandlerResult<unknown> {
    const { connection, nowMs: receivedMs } = this;
    const meter = this.throttle.meterFor(connection, null, receivedMs);
    assert.ok(meter !== undefined);
    this.meter = meter;
    const context = {
      apiKey,
      apiVersion: 0,
      correlationId: 0,
      clientId: null,
      connection,
      receivedMs,
      requestBytes: 1,
    };
    this.nowMs += busyMs;
    return this.throttle.respond(meter, request, context, answer, (result) => result);
  }
}

describe('request_percentage', () => {
  it('holds within 5 % for a client that sends whenever it is unmuted', () => {
    const bench = new Bench();
    let busyMs = 0;
    while (bench.nowMs < 600_000) {
      bench.serve(ApiKey.Metadata, {}, 3, {});
      busyMs += 3;
      bench.nowMs = Math.max(bench.nowMs, bench.connection.mutedUntilMs ?? 0);
    }
    const percent = (100 * busyMs) / bench.nowMs;
    assert.ok(Math.abs(percent / 2 - 1) <= 0.05, `${percent}`);
  });

  it('does not count the time that a request waits', async () => {
    const bench = new Bench();
    const answer = bench.serve(ApiKey.JoinGroup, {}, 1, Promise.resolve({}));
    bench.nowMs += 5000;
    assert.deepEqual(await answer, {});
  });

  it('mutes a connection as soon as its commit is handled, so that no more commits are pipelined', () => {
    const bench = new Bench();
    void bench.serve(ApiKey.OffsetCommit, {}, 5000, new Promise(() => undefined));
    assert.equal(bench.connection.mutedUntilMs, bench.nowMs + 1000);
  });

  it('throttles for work that was put off to a later turn', async () => {
    const bench = new Bench();
    const answer = bench.serve(ApiKey.Produce, { acks: 1 }, 0, Promise.resolve({}));
    bench.meter?.during(() => {
      bench.nowMs += 300;
    });
    assert.deepEqual(await answer, { throttleTimeMs: 1000 });
    assert.equal(bench.connection.mutedUntilMs, 1300);
  });

  const denied = { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED };
  for (const [what, apiKey, request, answer, isThrottled] of [
    ['a heartbeat', ApiKey.Heartbeat, {}, {}, true],
    ['records with acks=1', ApiKey.Produce, { acks: 1 }, {}, true],
    ['records with acks=0', ApiKey.Produce, { acks: 0 }, noResponse, false],
    ["a consumer's fetch", ApiKey.Fetch, { replicaId: -1, replicaState: { replicaId: -1 } }, {}, true],
    ["a follower's fetch", ApiKey.Fetch, { replicaId: 0, replicaState: { replicaId: -1 } }, {}, false],
    ["a newer follower's fetch", ApiKey.Fetch, { replicaId: -1, replicaState: { replicaId: 0 } }, {}, false],
    ["the controller's command", ApiKey.LeaderAndIsr, {}, { errorCode: 0 }, false],
    ['a command of who may give none', ApiKey.LeaderAndIsr, {}, denied, true],
  ] as const) {
    it(`${isThrottled ? 'throttles for one window' : 'exempts'} ${what}`, () => {
      const bench = new Bench();
      const answered = bench.serve(apiKey, request, 900, answer);
      assert.deepEqual(answered, isThrottled ? Object.assign({ throttleTimeMs: 1000 }, answer) : answer);
      assert.equal(bench.connection.mutedUntilMs, isThrottled ? 1900 : undefined);
    });
  }
});
