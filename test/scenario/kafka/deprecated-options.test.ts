import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';

it('a broker starts with the deprecated options for safety checks, and logs that they have no effect', () =>
  new ClusterSimulation(1).run(1, async (cluster) => {
    const options = {
      replicationGuards: { truncatesByEpoch: false },
      shareGuards: { limitsDeliveries: false },
      coordinatorGuards: { marksAborts: false },
    };
    await cluster.startBroker(2, {}, options);
    const warnings = cluster.sim.logLines.filter(({ text }) =>
      text.includes('deprecated option has no effect'),
    );
    assert.deepEqual(
      warnings.map(({ fields }) => fields.option),
      Object.keys(options),
    );
  }));
