/** The rule that tells a leak from noise. */

/** One server's memory in bytes, and the work that it has done since its start. */
export interface Sample {
  readonly rounds: number;
  readonly connections: number;
  /** After GC, without compiled code. */
  readonly heap: number;
  readonly external: number;
}

/** After N, 3N and 10N rounds. */
export type Samples = readonly [Sample, Sample, Sample];

interface Growth {
  readonly bytesPerRound: number;
  readonly bytesPerConnection: number;
  readonly isLevel: boolean;
}

/** Twice the largest step of a bounded structure, which is a ZooKeeper server's slab of 256 KiB. */
export const MAX_GROWTH_BYTES = 512 * 1024;

/**
 * The growth from 3N to 10N, because caches may still fill before that. The heap and external memory are judged
 * separately, so that a freed buffer cannot hide a leak in the heap.
 */
export function growthOf([, early, late]: Samples, memory: 'heap' | 'external'): Growth {
  const bytes = late[memory] - early[memory];
  return {
    bytesPerRound: bytes / (late.rounds - early.rounds),
    bytesPerConnection: bytes / (late.connections - early.connections),
    isLevel: bytes <= MAX_GROWTH_BYTES,
  };
}
