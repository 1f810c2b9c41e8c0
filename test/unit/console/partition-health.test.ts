import assert from 'node:assert/strict';
import { test } from 'node:test';
import { troublesOf } from '../../../src/console/api/partition-health.ts';

test('a partition without a leader is offline even if its min.insync.replicas is unknown', () => {
  assert.deepEqual(
    troublesOf({ leader: -1, replicas: [1, 2], isr: [1] }, null, () => false),
    ['min-isr-unknown', 'offline'],
  );
});
