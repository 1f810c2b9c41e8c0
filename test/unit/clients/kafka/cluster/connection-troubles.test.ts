import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BrokerPool } from '../../../../../src/clients/kafka/cluster/broker-pool.ts';
import { NetworkError } from '../../../../../src/clients/kafka/network/network-error.ts';
import { ClusterBed } from '../../../../support/kafka/manual/cluster-bed.ts';
import { Deferred, watch } from '../../../../support/kafka/manual/outcome.ts';

const OWNER_REPORTS = { onConnectionProblem() {} };
const REFUSED = new NetworkError('unreachable', 'refused');
const CLOSED = new NetworkError('disconnected', 'closed');

describe('failed connection attempts', () => {
  for (const [name, options, kind, nodeId, error, attempts, warnings] of [
    ['a library', {}, 'library', undefined, REFUSED, 2, 1],
    ['a library whose owner reports them', OWNER_REPORTS, 'library', undefined, CLOSED, 2, 0],
    ['a command that has printed the second refusal', OWNER_REPORTS, 'command', undefined, REFUSED, 2, 0],
    ['a command with one refusal on each channel', OWNER_REPORTS, 'command', undefined, REFUSED, 1, 1],
    ['a command whose connections are closed', OWNER_REPORTS, 'command', undefined, CLOSED, 2, 1],
    ['a command to an advertised address', OWNER_REPORTS, 'command', 1, REFUSED, 2, 1],
  ] as const) {
    it(`of ${name} give ${warnings} warnings after 10 s`, () => {
      const bed = new ClusterBed(options, kind);
      const troubles = bed.cluster['troubles'];
      troubles.attemptFailed('a:1', nodeId, error, 1);
      bed.time.advance(10_000);
      troubles.attemptFailed('a:1', nodeId, error, attempts);
      assert.equal(bed.warnings.length, warnings);
    });
  }

  for (const [options, isExplained] of [
    [{}, true],
    [OWNER_REPORTS, false],
  ] as const) {
    it(
      isExplained
        ? 'are explained in errors and timeouts'
        : 'are not explained in errors if the owner reports them',
      async () => {
        const bed = await new ClusterBed(options, 'command').withLoads();
        bed.onConnect = () => Promise.reject(REFUSED);
        const { message } = await bed.cluster.connectTo(1).catch((error) => error);
        for (const text of [message, bed.cluster.likelyCause])
          assert.equal(text.includes('advertised.listeners'), isExplained);
      },
    );
  }

  it('that a command has printed are followed only by the recovery', async () => {
    const bed = new ClusterBed(OWNER_REPORTS, 'command');
    bed.onConnect = () => (bed.attempts.length <= 2 ? Promise.reject(REFUSED) : Promise.resolve());
    for (let round = 0; round < 3; round++) {
      watch(bed.cluster.refresh());
      await bed.advance(2000);
    }
    assert.deepEqual(bed.warnings, ['Kafka broker broker-9:9092 is available again']);
  });
});

describe('a command that gets no response for 10 s', () => {
  async function stalled(name: string, deadlineMs = 30_000, throttledUntilMs = 0) {
    const bed = await new ClusterBed({ requestTimeoutMs: 30_000 }, 'command').withLoads();
    const { connection } = await bed.cluster.connectTo(1);
    Object.assign(connection, { oldestRequest: { api: { name }, deadlineMs }, throttledUntilMs });
    bed.time.advance(10_000);
    return { bed, connection };
  }

  for (const [name, deadlineMs, throttledUntilMs, warning] of [
    ['Produce', 60_000, 10_000, /^Kafka broker broker-1:9092 .*no response to the Produce request/],
    ['Produce', 60_000, 10_001, /exceeded a quota$/],
    ['Fetch', 31_000, 0, /no response to the Fetch request/],
    ['Fetch', 31_001, 0, undefined],
    ['ShareFetch', 31_001, 0, undefined],
    ['JoinGroup', 60_000, 0, /the rebalance waits/],
    ['SyncGroup', 60_000, 0, /the rebalance waits/],
  ] as const) {
    it(`${warning ? 'reports' : 'ignores'} a ${name} with a timeout of ${deadlineMs} ms and ${throttledUntilMs} ms of throttling`, async () => {
      const { bed } = await stalled(name, deadlineMs, throttledUntilMs);
      assert.match(bed.warnings.join(), warning ?? /^$/);
    });
  }

  for (const name of ['Produce', 'JoinGroup']) {
    it(`reports the end of the wait for a ${name} when it closes, unless the connection was lost`, async () => {
      for (const isOpen of [true, false]) {
        const { bed, connection } = await stalled(name);
        Object.assign(connection, { oldestRequest: undefined, isOpen });
        bed.cluster.close();
        assert.deepEqual([/is available/.test(bed.warnings.join()), bed.time.timersSet], [isOpen, 0]);
      }
    });
  }

  it('reports a connection attempt, unless its pool does not report problems', async () => {
    const bed = new ClusterBed({}, 'command');
    const { env, settings } = bed.cluster;
    bed.onConnect = () => new Deferred().promise;
    const silent = new BrokerPool(env, settings);
    Object.assign(silent, { connect: bed.onConnect });
    watch(silent.toBootstrap({ host: 'other', port: 9092 }));
    watch(bed.cluster.refresh());
    await bed.advance(10_000);
    assert.equal(bed.warnings.length, 1);
    assert.match(bed.warnings.join(), /broker-9:9092 .*no response to a new connection/);
  });
});
