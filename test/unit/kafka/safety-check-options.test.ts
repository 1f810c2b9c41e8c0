import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Log } from '../../../src/env/log.ts';
import { COORDINATOR_SAFETY_CHECKS } from '../../../src/kafka/coordinator/safety-checks.ts';
import { REPLICATION_SAFETY_CHECKS } from '../../../src/kafka/replica/partition/safety-checks.ts';
import { disabledChecksOf } from '../../../src/kafka/server/safety-check-options.ts';
import { SHARE_SAFETY_CHECKS } from '../../../src/kafka/share/safety-checks.ts';

it('applies the deprecated options and logs an error for each, but none for the internal option', () => {
  const logged: string[] = [];
  const log = { error: (_: string, { option }: { option: string }) => logged.push(option) } as unknown as Log;
  const checks = disabledChecksOf(
    {
      unsafeDisabledChecks: { fencesFetchers: false },
      replicationGuards: { truncatesByEpoch: false },
      shareGuards: { limitsDeliveries: false },
      coordinatorGuards: { marksAborts: false },
    },
    log,
  );
  assert.deepEqual(checks, {
    fencesFetchers: false,
    truncatesByEpoch: false,
    limitsDeliveries: false,
    marksAborts: false,
  });
  assert.deepEqual(logged, ['replicationGuards', 'shareGuards', 'coordinatorGuards']);
});

it('has a distinct name for each safety check, because one option holds them all', () => {
  const names = [REPLICATION_SAFETY_CHECKS, SHARE_SAFETY_CHECKS, COORDINATOR_SAFETY_CHECKS].flatMap(
    (checks) => Object.keys(checks),
  );
  assert.equal(new Set(names).size, names.length);
});
