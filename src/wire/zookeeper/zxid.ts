const COUNTER_SIZE = 0x1_0000_0000;

/** The upper half of a zxid: the leader's epoch. */
export function epochOf(zxid: number): number {
  return Math.floor(zxid / COUNTER_SIZE);
}

/** The lower half of a zxid: its number within the epoch. The first transaction has 1. */
export function counterOf(zxid: number): number {
  return zxid % COUNTER_SIZE;
}

export function makeZxid(epoch: number, counter: number): number {
  return epoch * COUNTER_SIZE + counter;
}

/**
 * Whether a zxid may directly follow another: the next in its epoch, or the first of a later epoch. Anything
 * else means missing transactions. Apache's leader gives an unreadable request the previous request's
 * counter, which is 0 at the start of an epoch.
 */
export function follows(zxid: number, next: number): boolean {
  return next === zxid + 1 || (epochOf(next) > epochOf(zxid) && counterOf(next) <= 1);
}
