import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PartitionImage } from '../../../../src/kafka/metadata/cluster-image.ts';
import { IncompleteReplicas } from '../../../../src/kafka/server/recovery/incomplete-replicas.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { recordingEnv } from '../../../support/kafka/log-bed.ts';
import { A, ME, state } from '../../../support/kafka/replica-bed.ts';
import { fake, itEach } from '../../../support/kafka/rule-tables.ts';

/** Broker 1 lacks the offsets 0 to 4 of t-0. The log of every other broker starts at `otherStart`. */
function broker() {
  const env = recordingEnv();
  const log = { topicPartition: A, missingRanges: [{ from: 0, to: 5 }] };
  const events: string[] = [];
  const cluster: { otherStart: number; partition?: Partial<PartitionImage> } = { otherStart: 4 };
  let duringQuery: (() => void) | undefined;
  const replicas = new IncompleteReplicas({
    env,
    brokerId: ME,
    logs: fake({ allLogs: () => [log], get: () => log }),
    metadata: fake({ image: { partition: () => cluster.partition }, listen: () => () => {} }),
    replicaEnds: {
      async startsOf(queries) {
        duringQuery?.();
        return queries.map(({ brokerIds }) => brokerIds.map(() => cluster.otherStart));
      },
    },
    resign: () => events.push('resigns'),
    askController: () => events.push('asks'),
  });
  return {
    cluster,
    replicas,
    assign(leader: number, isr = [0, ME]) {
      cluster.partition = { leader, isr, partitionEpoch: 0, offlineReplicas: [] };
      return replicas.withheld(state({ leader, isr }));
    },
    async check(meanwhile?: () => void) {
      duringQuery = meanwhile;
      await env.pass(5000);
      assert.deepEqual(env.logged.error, []);
      return [...env.logged.warn.splice(0).map(() => 'warns'), ...events.splice(0)];
    },
  };
}

async function offline() {
  const bed = broker();
  bed.assign(ME);
  await bed.check();
  return bed;
}

describe('a replica that lacks older segments', () => {
  const { NONE: DEFERRED, KAFKA_STORAGE_ERROR: REFUSED } = ErrorCode;

  it('does nothing without metadata, as a follower, or alone in the ISR', async () => {
    const { assign, check } = broker();
    assert.deepEqual(await check(), []);
    assert.deepEqual([assign(0), await check()], [undefined, []]);
    assert.deepEqual([assign(ME, [ME]), await check()], [undefined, []]);
  });

  itEach(
    async (otherStart: number) => {
      const { assign, check, cluster } = broker();
      cluster.otherStart = otherStart;
      return [assign(ME), await check(), assign(ME)];
    },
    [
      [
        'resigns if another in-sync replica has a missing record',
        4,
        [DEFERRED, ['warns', 'resigns', 'asks'], REFUSED],
      ],
      ['leads after the check if none has', 5, [DEFERRED, ['asks'], undefined]],
    ],
  );

  it('warns once, and asks for its role until the controller lists it as offline', async () => {
    const { check, cluster } = await offline();
    assert.deepEqual(await check(), ['resigns', 'asks']);
    cluster.partition = { ...cluster.partition, offlineReplicas: [ME] };
    assert.deepEqual(await check(), ['resigns']);
  });

  it('asks for its role when it resigns, even if old metadata lists it as offline', async () => {
    const { assign, check, cluster } = broker();
    assign(ME);
    cluster.partition = { ...cluster.partition, offlineReplicas: [ME] };
    assert.deepEqual(await check(), ['warns', 'resigns', 'asks']);
  });

  it('follows its successor only after the next check', async () => {
    const { assign, check } = await offline();
    assert.deepEqual([assign(0), await check(), assign(0)], [REFUSED, ['asks'], undefined]);
  });

  it('comes online while there is no leader, and defers its next role until a check', async () => {
    const { assign, check } = await offline();
    assert.deepEqual([assign(-1), await check(), assign(0)], [undefined, [], DEFERRED]);
  });

  it('ignores a check during which the partition has changed or the broker has closed', async () => {
    const { assign, check, cluster, replicas } = broker();
    assign(ME);
    const change = () => {
      cluster.partition = { ...cluster.partition, partitionEpoch: 1 };
    };
    assert.deepEqual([await check(change), await check(() => replicas.close())], [[], []]);
  });
});
