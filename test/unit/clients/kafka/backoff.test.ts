import assert from 'node:assert/strict';
import { it } from 'node:test';
import { backoffMs } from '../../../../src/clients/kafka/cluster/backoff.ts';
import { Simulation } from '../../../../src/env/sim/simulation.ts';

it('a backoff of 0 stays 0 after any number of failures', () => {
  assert.equal(backoffMs(new Simulation({ seed: 1 }).random, 0, 1000, 5000), 0);
});
