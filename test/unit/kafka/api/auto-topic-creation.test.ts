import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { AutoTopicCreation } from '../../../../src/kafka/api/topics/auto-topic-creation.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { recordingEnv } from '../../../support/kafka/log-bed.ts';
import { fake } from '../../../support/kafka/rule-tables.ts';

it('automatic topic creation makes clients retry until the broker knows the brokers', async () => {
  let knowsBrokers = false;
  const creation = new AutoTopicCreation({
    admin: {
      create: async () => ({ errorCode: ErrorCode.INVALID_REPLICATION_FACTOR, errorMessage: 'too few' }),
    },
    offsetsTopic: () => assert.fail(),
    transactionsTopic: () => assert.fail(),
    knowsBrokers: () => knowsBrokers,
    log: new Simulation({ seed: 1 }).host('broker').env.log,
  });
  assert.equal((await creation.create(['t'])).get('t'), ErrorCode.LEADER_NOT_AVAILABLE);
  knowsBrokers = true;
  assert.equal((await creation.create(['t'])).get('t'), ErrorCode.INVALID_REPLICATION_FACTOR);
});

it('automatic topic creation logs each failure, but for an internal topic only a new reason', async () => {
  for (const [topic, expected] of [
    ['t', [1, 2, 3]],
    ['__consumer_offsets', [1, 1, 2]],
  ] as const) {
    const { log, logged } = recordingEnv();
    let errorMessage = '';
    const creation = new AutoTopicCreation({
      admin: { create: async () => ({ errorCode: ErrorCode.INVALID_REPLICATION_FACTOR, errorMessage }) },
      offsetsTopic: () => fake({ configs: new Map() }),
      transactionsTopic: () => assert.fail(),
      knowsBrokers: () => true,
      log,
    });
    const counts: number[] = [];
    for (errorMessage of ['1 broker', '1 broker', '2 brokers']) {
      await creation.create([topic]);
      counts.push(Object.values(logged).flat().length);
    }
    assert.deepEqual(counts, expected);
  }
});
