import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { AutoTopicCreation } from '../../../../src/kafka/api/topics/auto-topic-creation.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';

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
