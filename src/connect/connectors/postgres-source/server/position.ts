import type { OffsetMap } from '../../../core/record.ts';

/** The last change that was captured. It may be in the middle of a transaction. */
export interface LastChange {
  readonly txId: number;
  readonly lsn: bigint;
  /** Its number among the changes with this LSN, from 1. The rows of a COPY share LSNs. */
  readonly ordinal: number;
  readonly timeUs: number;
  /** Where its transaction's commit record starts. Debezium's offsets lack it, and ours may. */
  readonly txCommitLsn?: bigint | undefined;
}

/** The log to which an LSN refers. */
export interface ServerIdentity {
  readonly systemId: string;
  readonly timeline?: { readonly id: number; readonly startLsn: bigint } | undefined;
}

export interface Position {
  /** Debezium's offsets lack it, and ours may. */
  readonly server?: ServerIdentity | undefined;
  /** All transactions that committed before this LSN are captured. Streaming resumes here. */
  readonly commitLsn: bigint;
  readonly change?: LastChange | undefined;
}

export function parseLsn(text: string): bigint {
  const [high, low] = text.split('/');
  return (BigInt(`0x${high}`) << 32n) | BigInt(`0x${low}`);
}

export function formatLsn(lsn: bigint): string {
  return `${(lsn >> 32n).toString(16)}/${(lsn & 0xffff_ffffn).toString(16)}`.toUpperCase();
}

function identityMembers(server: ServerIdentity | undefined): OffsetMap {
  if (server === undefined) return {};
  const { systemId, timeline } = server;
  if (timeline === undefined) return { system_id: systemId };
  return { system_id: systemId, timeline: timeline.id, timeline_start: timeline.startLsn };
}

/** Debezium's offset, `lsn_ordinal`, `lsn_tx_commit` and the server's identity. */
export function offsetOf({ commitLsn, change, server }: Position): OffsetMap {
  const identity = identityMembers(server);
  if (change === undefined)
    return { lsn: commitLsn, lsn_proc: commitLsn, lsn_commit: commitLsn, ...identity };
  const { lsn, txId, timeUs, ordinal, txCommitLsn } = change;
  return {
    lsn,
    lsn_proc: lsn,
    lsn_commit: commitLsn,
    txId,
    ts_usec: timeUs,
    lsn_ordinal: ordinal,
    ...(txCommitLsn !== undefined && { lsn_tx_commit: txCommitLsn }),
    ...identity,
  };
}

export function unfinishedSnapshotOffset(lsn: bigint): OffsetMap {
  return { lsn, snapshot: 'INITIAL', snapshot_completed: false, last_snapshot_record: false };
}

/** Reads our offsets and Debezium's. Returns undefined if there is none, or if the snapshot is unfinished. */
export function positionOf(offset: OffsetMap | null | undefined): Position | undefined {
  if (!offset) return undefined;
  if (offset['snapshot'] && !offset['snapshot_completed'] && !offset['last_snapshot_record'])
    return undefined;
  const integer = (key: string, fallback?: bigint): bigint => {
    const text = `${offset[key] ?? fallback}`;
    if (/^\d+$/.test(text)) return BigInt(text);
    throw new Error(
      `The offset needs a non-negative integer in "${key}". Correct the offset, or reset it. The snapshot after a reset repeats all rows.`,
    );
  };
  const lsn = integer('lsn');
  const commitLsn = integer('lsn_commit', lsn);
  const has = (key: string): boolean => (offset[key] ?? null) !== null;
  const timeline = has('timeline')
    ? { id: Number(integer('timeline')), startLsn: integer('timeline_start', 0n) }
    : undefined;
  const identity = has('system_id') && { server: { systemId: `${offset['system_id']}`, timeline } };
  if (!has('txId')) return { commitLsn, ...identity };
  const txId = Number(BigInt.asUintN(32, integer('txId')));
  // Debezium's offset proves only that the first change with its LSN was captured.
  const ordinal = Number(integer('lsn_ordinal', 1n));
  const timeUs = Number(integer('ts_usec', 0n));
  const commit = has('lsn_tx_commit') && { txCommitLsn: integer('lsn_tx_commit') };
  return { commitLsn, change: { txId, lsn, ordinal, timeUs, ...commit }, ...identity };
}
