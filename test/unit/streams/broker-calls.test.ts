import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Cluster } from '../../../src/clients/kafka/cluster/cluster.ts';
import { BrokerError } from '../../../src/clients/kafka/common/kafka-error.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { ChangelogReader } from '../../../src/streams/restore/changelog-reader.ts';
import { LogOffsets } from '../../../src/streams/runtime/log-offsets.ts';
import { isRecoverable } from '../../../src/streams/runtime/retry.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';

for (const [code, expected] of [
  ['NOT_ENOUGH_REPLICAS', true],
  ['PRODUCER_FENCED', true],
  ['INVALID_PRODUCER_ID_MAPPING', true],
  ['UNKNOWN_TOPIC_OR_PARTITION', false],
  ['TOPIC_AUTHORIZATION_FAILED', false],
] as const)
  it(`a streams application ${expected ? 'continues from its last commit' : 'stops'} after ${code}`, () => {
    assert.equal(isRecoverable(new BrokerError(ErrorCode[code], 'topic out')), expected);
  });

it('only the lookup of the last stable offset uses read_committed', async () => {
  const { env } = new Simulation({ seed: 1 }).host('streams');
  const calls: string[] = [];
  const listOffsets = ([query]: { at: string }[], { isolationLevel = 'read_uncommitted' }) => {
    calls.push(`${query?.at} ${isolationLevel}`);
    return { settled: async () => new Map() };
  };
  const offsets = new LogOffsets(env, { listOffsets } as never, () => 1);
  for (const at of ['earliest', 'latest', 'stable'] as const)
    await offsets.list([{ topic: 'clicks', partition: 0 }], at);
  assert.deepEqual(calls, ['earliest read_uncommitted', 'latest read_uncommitted', 'latest read_committed']);
});

it('both clients of a changelog reader spread their lookups over the brokers', async (t) => {
  const sim = new Simulation({ seed: 1 });
  const close = t.mock.method(Cluster.prototype, 'close');
  const options = { bootstrapServers: 'broker:9092' };
  await sim.run(() =>
    new ChangelogReader(sim.host('streams').env, options, { onError: assert.ifError }).close(),
  );
  assert.deepEqual(
    close.mock.calls.map((call) => (call.this as Cluster).spreadsLookups),
    [true, true],
  );
});
