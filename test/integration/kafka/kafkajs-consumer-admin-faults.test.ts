import { describe } from 'node:test';
import { ADMIN_CASES } from '../../support/kafkajs/faults/admin-cases.ts';
import { compareUnderFaults } from '../../support/kafkajs/faults/comparison.ts';
import { CONSUMER_CASES } from '../../support/kafkajs/faults/consumer-cases.ts';

describe('the consumer and admin client of the facade behave like kafkajs under faults', {
  concurrency: 4,
}, () => {
  compareUnderFaults([...CONSUMER_CASES, ...ADMIN_CASES]);
});
