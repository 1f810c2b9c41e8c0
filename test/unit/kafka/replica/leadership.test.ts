import assert from 'node:assert/strict';
import { it } from 'node:test';
import { offsetOnly } from '../../../../src/kafka/log/common/log-types.ts';
import { Leadership } from '../../../../src/kafka/replica/partition/leadership.ts';
import type { PartitionContext } from '../../../../src/kafka/replica/partition/partition-context.ts';
import { ReplicaCounts } from '../../../../src/kafka/replica/partition/replica-counts.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { logBed } from '../../../support/kafka/log-bed.ts';
import { loadedManager, logEnv } from '../../../support/kafka/log-env.ts';
import { PartitionBed } from '../../../support/kafka/partition-bed.ts';
import { A, ME, state, TOPIC_ID } from '../../../support/kafka/replica-bed.ts';

it('a leader asks again and again for an ISR that cannot be sent, and logs that once', async () => {
  const env = logEnv();
  const lines: string[] = [];
  let asked = 0;
  const context: PartitionContext = {
    ...env,
    log: { ...env.log, info: (line) => lines.push(line) },
    brokerId: ME,
    counts: new ReplicaCounts(),
    isrChanges: {
      submit(_, done) {
        asked++;
        done({ error: ErrorCode.OPERATION_NOT_ATTEMPTED });
      },
    },
    replicaLagTimeMaxMs: 10,
    brokerEpoch: () => 1,
    liveBrokerEpoch: () => 1,
    metadataOf: () => undefined,
    durableLogStart: () => 0,
    minInsyncReplicas: () => 1,
  };
  const log = (await loadedManager(env)).getOrCreate(A, { isNew: true, topicId: undefined });
  const both = state({ replicas: [ME, 2], isr: [ME, 2] });
  const leadership = new Leadership(
    { context, topicPartition: A, topicId: () => TOPIC_ID, onChange: () => undefined },
    log,
    both,
  );
  for (const round of [1, 2]) {
    env.time.advance(100);
    for (let times = 0; times < 5; times++) leadership.maybeShrink();
    assert.deepEqual([asked, lines.length], [5 * round, 2 * round]);
    leadership.reelected({ ...both, leaderEpoch: both.leaderEpoch + round });
  }
});

it("a leader whose log has moved keeps its followers' offsets, but not their file positions", async () => {
  const bed = new PartitionBed(await logBed([1])).lead([1, 2, 3]);
  bed.fetched(2, 1, {
    logEnd: bed.log.read({ startOffset: 1, maxBytes: 1, isolation: 'log-end', minOneMessage: true })
      .fetchOffset,
  });
  bed.leadership.moveTo((await logBed([1])).log);
  assert.deepEqual(bed.leadership.followerStates.get(2)?.logEnd, offsetOnly(1));
});
