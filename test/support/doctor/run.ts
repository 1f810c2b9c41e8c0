import assert from 'node:assert/strict';
import { diagnose } from '../../../src/cli/doctor/diagnose.ts';
import type { Finding } from '../../../src/cli/doctor/finding.ts';
import { type ClusterLayout, DoctorCluster, ZOOKEEPER } from './cluster.ts';
import { recordWrites, stateOf } from './writes.ts';

/** Runs a test on a new cluster, and asserts that the host `doctor` has sent no request that can write. */
export function run(layout: ClusterLayout, test: (cluster: DoctorCluster) => Promise<void>): Promise<void> {
  const cluster = new DoctorCluster(layout);
  const writes = recordWrites(cluster);
  return cluster.run(layout.brokers ?? 3, async () => {
    const ids = [...cluster.brokers.keys()];
    const replicas = layout.replicas ?? ids.map((leader) => [leader, ...ids.filter((id) => id !== leader)]);
    await cluster.createTopic('orders', replicas);
    await cluster.sim.advance(500);
    await test(cluster);
    assert.deepEqual(writes, []);
  });
}

/** Any problem among the findings makes the command exit with 1. */
export async function examine(
  { sim, client }: DoctorCluster,
  { withZooKeeper = true } = {},
): Promise<Finding[]> {
  const startMs = sim.nowMs;
  const zookeeper = withZooKeeper ? { connectString: ZOOKEEPER, security: {}, probeClock: false } : undefined;
  const findings = await diagnose(sim.host('doctor').env, { kafka: client, zookeeper });
  assert.ok(sim.nowMs - startMs < 18_000, `doctor took ${sim.nowMs - startMs} ms`);
  return findings;
}

/** Runs `doctor` on a cluster that nothing else changes, and asserts that the cluster is the same afterwards. */
export async function doctor(cluster: DoctorCluster): Promise<Finding[]> {
  const before = await stateOf(cluster);
  const findings = await examine(cluster);
  assert.deepEqual(await stateOf(cluster), before);
  return findings;
}
