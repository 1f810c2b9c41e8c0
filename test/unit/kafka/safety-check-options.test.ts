import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Log } from '../../../src/env/log.ts';
import { COORDINATOR_GUARDS } from '../../../src/kafka/coordinator/safety-checks.ts';
import { REPLICATION_GUARDS } from '../../../src/kafka/replica/partition/safety-checks.ts';
import { disabledChecksOf } from '../../../src/kafka/server/safety-check-options.ts';
import { SHARE_GUARDS } from '../../../src/kafka/share/safety-checks.ts';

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
  const names = [REPLICATION_GUARDS, SHARE_GUARDS, COORDINATOR_GUARDS].flatMap((checks) =>
    Object.keys(checks),
  );
  assert.equal(new Set(names).size, names.length);
});
