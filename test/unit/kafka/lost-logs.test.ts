import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { LeaderAndIsrPartition } from '../../../src/kafka/metadata/controller-commands.ts';
import { LostLogs, type LostLogsDependencies } from '../../../src/kafka/server/lost-logs/lost-logs.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';

it('a replica with a lost log stops waiting if it leaves and rejoins the ISR between two checks', () =>
  new ClusterSimulation(1).run(0, async ({ sim }) => {
    const inSync = {
      topic: 'ledger',
      partition: 0,
      leader: 1,
      leaderEpoch: 0,
      isr: [1, 2],
      replicas: [1, 2],
    };
    const command = (isr: number[]) => ({ ...inSync, isr }) as unknown as LeaderAndIsrPartition;
    let recorded: readonly string[] = [];
    const lostLogs = new LostLogs({
      env: sim.host('broker').env,
      brokerId: 2,
      logs: {
        loadFindings: () => [{ logDir: '/other', brokerEpoch: -1, gone: new Set() }],
        offlineLogDirs: ['/kafka'],
        get: () => undefined,
        isUnreadable: () => false,
      },
      metadata: { listen: () => () => {}, image: { brokers: new Map(), partition: () => inSync } },
      stores: {
        brokers: {
          ids: async () => [1],
          logs: async () => null,
          setLogs: async (_: number, { lost }: { lost: string[] }) => {
            recorded = lost;
          },
        },
        topics: {
          topics: async () => ['ledger'],
          deletions: async () => [],
          assignment: async () => ({ partitions: new Map([[0, inSync]]) }),
          partitionState: async () => inSync,
        },
      },
      replicaEnds: { of: async () => [] },
      allowsUncleanElection: () => false,
      askController() {},
    } as unknown as LostLogsDependencies);
    await lostLogs.find(new Set());
    assert.deepEqual(recorded, ['ledger-0']);
    assert.equal(lostLogs.refuses(command([1, 2])), true);
    assert.equal(lostLogs.refuses(command([1])), false);
    assert.equal(lostLogs.refuses(command([1, 2])), false);
    await lostLogs.start(1, 'broker:9092');
    await sim.advance(1000);
    lostLogs.close();
    assert.deepEqual(recorded, []);
  }));
