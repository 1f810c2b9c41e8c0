/** The node type encoded in ephemeralOwner (EphemeralType of ZooKeeper 3.9). */
export type EphemeralKind = 'persistent' | 'ephemeral' | 'container' | 'ttl';

/** The owner that marks a container: Long.MIN_VALUE. */
export const CONTAINER_OWNER: bigint = -(1n << 63n);

/** Largest TTL, in milliseconds: 40 bits, about 34 years. */
export const MAX_TTL_MS: number = 2 ** 40 - 1;

/** Maximum server id with extended types. Session ids of server 255 would look like TTL markers. */
export const MAX_EXTENDED_SERVER_ID = 0xfe;

const TTL_MARK = 0xff00_0000_0000_0000n;

/** The owner field of a TTL node. `ttlMs` must be 1..{@link MAX_TTL_MS}. */
export function ttlOwner(ttlMs: number): bigint {
  return BigInt.asIntN(64, TTL_MARK | BigInt(ttlMs));
}

/** Returns the TTL in milliseconds from an owner field for which {@link ephemeralKind} returns 'ttl'. */
export function ttlOfOwner(owner: bigint): number {
  return Number(BigInt.asUintN(40, owner));
}

export function isValidTtl(ttlMs: number): boolean {
  return ttlMs > 0 && ttlMs <= MAX_TTL_MS;
}

/** The TTL marker of Apache ZooKeeper 3.5.3. Later releases recognize it only with `emulate353TTLNodes`. */
const TTL_MARK_353 = 0x8000_0000_0000_0000n;

/**
 * Whether an owner is a TTL rather than a session, even if TTL nodes are disabled. Ambiguous values count as
 * TTLs: session ids of servers 128 and 255 look the same in the first hours after a boot.
 */
export function isTtlOwner(owner: bigint): boolean {
  const mark = BigInt.asUintN(64, owner) & ~0xff_ffff_ffffn;
  return (mark === TTL_MARK || mark === TTL_MARK_353) && owner !== CONTAINER_OWNER;
}

/**
 * Without zookeeper.extendedTypesEnabled, every owner except 0 and the container marker is a session. Owners
 * with unknown feature bits are sessions too; for those, EphemeralType of 3.9.5 throws and the server cannot
 * start.
 */
export function ephemeralKind(owner: bigint, extendedTypes: boolean): EphemeralKind {
  if (owner === 0n) return 'persistent';
  if (owner === CONTAINER_OWNER) return 'container';
  return extendedTypes && BigInt.asUintN(64, owner) >> 40n === TTL_MARK >> 40n ? 'ttl' : 'ephemeral';
}
