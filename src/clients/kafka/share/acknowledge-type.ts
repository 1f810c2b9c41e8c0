/**
 * The outcome of an acquired record. `accept`: processed. `release`: redeliver it to any member. `reject`:
 * never redeliver it. `renew`: extend its lock and return it again for another acknowledgement (KIP-1222).
 */
export type AcknowledgeType = 'accept' | 'release' | 'reject' | 'renew';

export const ACKNOWLEDGE_TYPES: readonly AcknowledgeType[] = ['accept', 'release', 'reject', 'renew'];

/** The protocol's codes. A gap is an acquired offset that has no record. */
export const AcknowledgeCode = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;
