import { controllerEpochPath } from './controller.ts';

/** How many of a broker's log directories refuse producers, if any do. */
export type FullLogDirs = 'all' | 'some';

/**
 * `/controller_epoch/full-all-ID` or `full-some-ID`: an empty ephemeral znode of a broker whose log directories refuse
 * producers. Apache Kafka has no such znode and ignores it.
 */
export function fullDisksPath(brokerId: number, full: FullLogDirs): string {
  return `${controllerEpochPath}/full-${full}-${brokerId}`;
}

/** By broker id, from the children of `/controller_epoch`. */
export function decodeFullDisks(names: readonly string[]): Map<number, FullLogDirs> {
  const brokers = new Map<number, FullLogDirs>();
  for (const name of names) {
    const [, full, id] = /^full-(\w+)-(\d+)$/.exec(name) ?? [];
    if (full === 'all' || full === 'some') brokers.set(Number(id), full);
  }
  return brokers;
}
