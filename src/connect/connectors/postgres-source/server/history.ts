import type { PostgresClient } from '../../../../env/node/postgres-driver.ts';
import { select } from './database.ts';
import { formatLsn, type Position, parseLsn, type ServerIdentity } from './position.ts';
import { PositionLostError, START_OVER } from './slot.ts';

/** A timeline and its part of the log. The current one has no end. */
interface Timeline {
  readonly id: number;
  readonly startLsn: bigint;
  readonly endLsn?: bigint;
}

/** The server's timeline, after its ancestors. A line of a history file has an ancestor and the LSN at which it ended. */
async function timelinesOf(replication: PostgresClient, currentId: number): Promise<Timeline[]> {
  // The first timeline has no history file.
  const [file] =
    currentId === 1 ? [] : await select<{ content: unknown }>(replication, `TIMELINE_HISTORY ${currentId}`);
  const timelines: Timeline[] = [];
  let startLsn = 0n;
  for (const [, id, end = ''] of `${file?.content}`.matchAll(/^\s*(\d+)\s+([\dA-F]+\/[\dA-F]+)/gim)) {
    timelines.push({ id: Number(id), startLsn, endLsn: parseLsn(end) });
    startLsn = parseLsn(end);
  }
  return [...timelines, { id: currentId, startLsn }];
}

function checkPosition(position: Position, systemId: string, timelines: readonly Timeline[]): void {
  const { server, commitLsn, change } = position;
  if (server === undefined) return;
  if (server.systemId !== systemId) {
    throw new PositionLostError(
      `The connector's offset is from the database system ${server.systemId}, but the server is system ${systemId}. If pg_upgrade has kept the slot, remove system_id from the offset. ${START_OVER}.`,
    );
  }
  const { timeline } = server;
  if (timeline === undefined) return;
  // Two standbys that are promoted separately can choose the same id.
  const shared = timelines.find(({ id, startLsn }) => id === timeline.id && startLsn === timeline.startLsn);
  if (shared === undefined) {
    throw new PositionLostError(
      `The connector's offset is from timeline ${timeline.id}, which is not in the server's history: the server was restored, or is not the current primary. ${START_OVER}.`,
    );
  }
  // The captured part of a transaction is valid only if the server has its commit record too.
  const changeLsn = change?.txCommitLsn === undefined ? (change?.lsn ?? 0n) : change.txCommitLsn + 1n;
  const lsn = changeLsn > commitLsn ? changeLsn : commitLsn;
  if (shared.endLsn !== undefined && lsn > shared.endLsn) {
    throw new PositionLostError(
      `The server left timeline ${timeline.id} at ${formatLsn(shared.endLsn)}, before the connector's offset ${formatLsn(lsn)}: after a failover or a restore, the topics may have changes that the database has lost. ${START_OVER}.`,
    );
  }
}

/**
 * Identifies the server of a replication connection. Throws PositionLostError if `position` is not in its history, because the
 * same LSN then means other changes.
 */
export async function checkHistory(
  replication: PostgresClient,
  position: Position | undefined,
): Promise<ServerIdentity> {
  const [state] = await select<{ standby: boolean }>(replication, 'SELECT pg_is_in_recovery() AS standby');
  const { rows } = await replication.query('IDENTIFY_SYSTEM');
  const systemId: string = rows[0].systemid;
  const timelines = await timelinesOf(replication, Number(rows[0].timeline));
  if (position !== undefined) checkPosition(position, systemId, timelines);
  // A standby changes its timeline without notice in the stream.
  return { systemId, timeline: state?.standby ? undefined : timelines.at(-1) };
}
