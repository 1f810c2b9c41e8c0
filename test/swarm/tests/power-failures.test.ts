import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { APACHE_DURABILITY } from '../../../src/kafka/config/apache-defaults.ts';
import { clusterLosingPower } from '../kafka/cluster/cluster-run.ts';
import { singleBrokerLosingPower } from '../kafka/single-broker.ts';
import { runSeed } from '../run-seed.ts';

/** The rules that a lost record or offset commit can break first. */
const LOSSES = [
  'no acknowledged record lost',
  'a record never changes',
  'monotone high watermark',
  'leader completeness',
  'log matching below the high watermark',
  'acknowledged is committed',
  'producer state is kept',
  'committed offsets never go back',
  'committed offsets are in range',
  'an offset that was set stays',
  'former members commit nothing',
];

/** Any change of timing changes what a seed does, so each system has several that lost data when they were chosen. */
describe('power failures of any set of hosts', () => {
  for (const [system, withApacheDefaults, seeds] of [
    [singleBrokerLosingPower(), singleBrokerLosingPower(APACHE_DURABILITY), [1, 2, 5, 6]],
    [clusterLosingPower(), clusterLosingPower({ settings: APACHE_DURABILITY }), [5, 10, 11]],
  ] as const) {
    it(`lose acknowledged data in ${system.name} with Apache's defaults, and none with ours`, async () => {
      for (const seed of seeds) {
        const options = { seed, steps: 2500 };
        const lost = (await runSeed(withApacheDefaults, options)).failure;
        if (lost === undefined) continue;
        assert.ok(LOSSES.includes(lost.invariant), lost.text);
        const { failure } = await runSeed(system, options);
        assert.equal(failure, undefined, failure?.text);
        return;
      }
      assert.fail(`none of the seeds ${seeds} loses data with Apache's defaults`);
    });
  }
});
