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

describe('power failures of any set of hosts', () => {
  for (const [system, withApacheDefaults, seed] of [
    [singleBrokerLosingPower(), singleBrokerLosingPower(APACHE_DURABILITY), 5],
    [clusterLosingPower(), clusterLosingPower({ settings: APACHE_DURABILITY }), 1],
  ] as const) {
    it(`lose acknowledged data with Apache's defaults, and none with ours, in seed ${seed} of ${system.name}`, async () => {
      const options = { seed, steps: 2500 };
      const broken = (await runSeed(withApacheDefaults, options)).failure?.invariant ?? 'nothing';
      assert.ok(LOSSES.includes(broken), `broken: ${broken}`);
      const { failure } = await runSeed(system, options);
      assert.equal(failure, undefined, failure?.text);
    });
  }
});
