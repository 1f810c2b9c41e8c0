import type { Log } from '../../../env/log.ts';
import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { SinkCheckpoint, SinkPartitionControl } from '../../core/connector.ts';
import { RetriableError } from '../../core/errors.ts';
import type { SinkRecord } from '../../core/record.ts';
import { causeOf, isTransient } from '../postgres/connection.ts';
import { OFFSETS_TABLE } from '../postgres/offsets-table.ts';
import type { Database } from './database.ts';
import { type PendingRecords, partitionOf } from './pending-records.ts';

const CREATE = `SELECT pg_advisory_xact_lock(hashtext('streamkeeper sink'));
  CREATE TABLE IF NOT EXISTS ${OFFSETS_TABLE} (kafka_cluster text, consumer_group text, topic text, partition integer,
    epoch text NOT NULL, next_offset bigint NOT NULL, PRIMARY KEY (kafka_cluster, consumer_group, topic, partition))`;
/** The order prevents deadlocks between tasks. */
const UPSERT = `INSERT INTO ${OFFSETS_TABLE} AS t SELECT * FROM json_populate_recordset(NULL::${OFFSETS_TABLE}, $1)
  ORDER BY topic, partition ON CONFLICT (kafka_cluster, consumer_group, topic, partition) DO UPDATE SET`;
const LOCK = `${UPSERT} epoch = t.epoch RETURNING topic, partition, epoch, next_offset`;
const STORE = `${UPSERT} epoch = excluded.epoch, next_offset = excluded.next_offset`;
/** The epoch of a row that was inserted only to lock it. */
const NO_EPOCH = '';

type Place = SinkRecord['original'];

interface Partition {
  readonly first: Place;
  readonly checkpoint: SinkCheckpoint;
  /** The offset after the last record that the database has. */
  next: number;
}

/** Creates the table if it is missing. Returns false if the role cannot use it and `isRequired` is false. */
export async function prepareOffsetsTable(
  database: Database,
  isRequired: boolean,
  log: Log,
): Promise<boolean> {
  try {
    await database.alter(async (client) => {
      const { rows } = await client.query('SELECT to_regclass($1) AS name', [OFFSETS_TABLE]);
      if (rows[0].name === null) await client.query(CREATE);
      // Checks the privileges.
      await client.query(STORE, ['[]']);
    });
    return true;
  } catch (cause) {
    if (isTransient(cause)) throw cause;
    await database.end('ROLLBACK');
    const problem = `cannot use the table ${OFFSETS_TABLE} (${causeOf(cause)}): grant CREATE on its schema or SELECT, INSERT and UPDATE on the table, or set offsets.storage=kafka`;
    if (isRequired) throw new Error(`the sink ${problem}`, { cause });
    log.warn(`Records may be written twice after a crash, because the sink ${problem}`);
    return false;
  }
}

/** The offsets of one transaction. Their rows stay locked, so two tasks that have the same records write them once. */
export class StoredOffsets {
  private readonly client: PostgresClient;
  private readonly control: SinkPartitionControl;
  private readonly log: Log;
  private readonly partitions = new Map<string, Partition>();

  constructor(client: PostgresClient, control: SinkPartitionControl, log: Log) {
    this.client = client;
    this.control = control;
    this.log = log;
  }

  /** Locks the offsets, and removes the records that the database already has from `pending`. */
  async lock(pending: PendingRecords): Promise<void> {
    const { partitions } = this;
    for (const { original: first } of pending.records)
      if (!partitions.has(partitionOf(first)))
        partitions.set(partitionOf(first), {
          first,
          checkpoint: this.control.checkpoint(first),
          next: first.offset,
        });
    const { rows } = await this.client.query<Place & { epoch: string; next_offset: string }>(LOCK, [
      this.json(NO_EPOCH),
    ]);
    const byPartition = new Map(rows.map((row) => [partitionOf(row), row]));
    // Only the owner of a partition can commit, so a task that has lost it cannot replace the epoch of its successor.
    if ([...partitions].some(([key, { checkpoint }]) => byPartition.get(key)?.epoch !== checkpoint.epoch))
      await this.control.commit();
    for (const [key, partition] of partitions) {
      const { first, checkpoint } = partition;
      const { epoch, next_offset } = byPartition.get(key) ?? { epoch: NO_EPOCH };
      if (epoch === checkpoint.epoch) {
        partition.next = Number(next_offset);
        pending.skipBefore({ ...first, offset: partition.next });
        if (partition.next >= (checkpoint.stored ?? 0)) continue;
        const message = `the database has ${key} only up to offset ${partition.next} instead of ${checkpoint.stored}, as after a restore or a failover: the missing records are written again`;
        checkpoint.setStored(partition.next);
        pending.postpone({ ...first, offset: partition.next }, new RetriableError(message));
      } else if (checkpoint.stored !== undefined && epoch !== NO_EPOCH) {
        throw new Error(
          `the offset of ${key} in ${OFFSETS_TABLE} is from before the last change of the connector's offsets, as after a restore: stop the connector, and reset its offsets or set them to where the database ends`,
        );
      } else if (checkpoint.stored !== undefined) {
        this.log.warn(
          `${OFFSETS_TABLE} has lost the offset of ${key}, so the sink continues at offset ${first.offset}. If the database lacks earlier records, stop the connector and reset its offsets`,
        );
      }
    }
  }

  /** Writes the offsets after `records`, and returns a function to call after the commit. */
  async store(records: readonly SinkRecord[]): Promise<() => void> {
    const ends = new Map(records.map(({ original }) => [partitionOf(original), original.offset + 1]));
    for (const [key, partition] of this.partitions)
      partition.next = Math.max(partition.next, ends.get(key) ?? 0);
    await this.client.query(STORE, [this.json()]);
    return () => {
      for (const [key, end] of ends) this.partitions.get(key)?.checkpoint.setStored(end);
    };
  }

  private json(epoch?: string): string {
    return JSON.stringify(
      [...this.partitions.values()].map(({ first, checkpoint, next }) => ({
        kafka_cluster: checkpoint.cluster,
        consumer_group: checkpoint.group,
        topic: first.topic,
        partition: first.partition,
        epoch: epoch ?? checkpoint.epoch,
        next_offset: next,
      })),
    );
  }
}
