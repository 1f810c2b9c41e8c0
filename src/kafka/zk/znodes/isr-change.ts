import type { TopicPartition } from '../../../wire/kafka/topic-partition.ts';
import { decodePartitionList, encodePartitionList } from './admin.ts';

/**
 * `/isr_change_notification`: sequential children that notify the controller of ISR changes (before KIP-497).
 */
export const isrChangesPath = '/isr_change_notification';
export const isrChangePrefix = 'isr_change_';

export function isrChangePath(sequenceNode = isrChangePrefix): string {
  return `${isrChangesPath}/${sequenceNode}`;
}

export function encodeIsrChange(partitions: readonly TopicPartition[]): Buffer {
  return encodePartitionList(partitions);
}

export function decodeIsrChange(path: string, data: Buffer | null): TopicPartition[] {
  return decodePartitionList(path, data);
}
