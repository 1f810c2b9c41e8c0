import type { ConfigEntry } from './config-entry.ts';

/** Replication problems of a partition, in order of increasing severity. */
export type PartitionProblem = 'under-replicated' | 'under-min-isr' | 'offline';

/** Lists a partition's problems. `minIsr` is the number of in-sync replicas that its leader requires. */
export function problemOf(
  partition: {
    readonly leader: number;
    readonly replicas: readonly number[];
    readonly isr: readonly number[];
  },
  minIsr: number,
): PartitionProblem[] {
  const { leader, replicas, isr } = partition;
  const troubles: PartitionProblem[] = [];
  if (isr.length < replicas.length) troubles.push('under-replicated');
  if (isr.length < minIsr) troubles.push('under-min-isr');
  if (leader < 0) troubles.push('offline');
  return troubles;
}

/** The topic's `min.insync.replicas`, or 1 if unknown. */
export function minIsrOf(entries: readonly ConfigEntry[]): number {
  const value = Number(entries.find(({ name }) => name === 'min.insync.replicas')?.value);
  return Number.isInteger(value) && value > 0 ? value : 1;
}
