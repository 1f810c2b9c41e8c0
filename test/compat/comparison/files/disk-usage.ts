import assert from 'node:assert/strict';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { keyedBatch } from '../../../support/kafka/compaction.ts';
import { Produce } from '../../../support/kafka/pairs.ts';
import { type Site, VICTIM } from './site.ts';

const LARGE_TOPIC = 'clicks';
const PARTITIONS = 6;
const SEGMENTS = 10;
const RECORD_BYTES = 20_000;

/** Adds a larger topic, and shrinks the victim's disk so that it is 60 % full. */
export async function fillDisk({ cluster }: Site, ids: readonly number[]): Promise<void> {
  const assignments = Array.from({ length: PARTITIONS }, () => ids);
  await cluster.createTopic(LARGE_TOPIC, assignments, { 'segment.bytes': String(1.5 * RECORD_BYTES) });
  await cluster.sim.advance(1000);
  const records = keyedBatch({
    records: [['click', 'x'.repeat(RECORD_BYTES)]],
    timestamp: cluster.sim.epochMs,
  });
  const topicData = [
    { name: LARGE_TOPIC, partitionData: assignments.map((_, index) => ({ index, records })) },
  ];
  for (let count = 0; count < SEGMENTS; count++) {
    const { responses } = await cluster.ask(VICTIM, Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
    assert.ok(responses[0]?.partitionResponses.every(({ errorCode }) => errorCode === ErrorCode.NONE));
  }
  const { disk } = cluster.host(VICTIM);
  disk.faults.capacityBytes = Math.round(disk.usedBytes() / 0.6);
}

/** The number of the larger topic's partitions whose ISR lacks the victim. */
export async function countOutOfSync({ cluster }: Site): Promise<number> {
  if (cluster.brokers.size === 0) return PARTITIONS;
  return (await cluster.partitions(LARGE_TOPIC)).filter(({ isr }) => !isr.includes(VICTIM)).length;
}
