import { isErrorOf } from '../../../base/realm.ts';
import { type PostgresClient, runPipeline } from '../../../env/node/postgres-driver.ts';
import type { SinkContext } from '../../core/connector.ts';
import { DataError, RetriableError } from '../../core/errors.ts';
import { causeOf, isTransient, sqlState } from '../postgres/connection.ts';
import type { Options } from './config.ts';
import { MISSING_ROW } from './copy-checks.ts';
import { inSavepoint } from './database.ts';
import { discardStatement, holdStatement, markHeld } from './held-rows.ts';
import { deleteStaleConflicts, noteKeys } from './noted-keys.ts';
import { type PendingRecords, partitionOf } from './pending-records.ts';
import { keyOf, type Row, type Run, runsOf, type Statement, statementOf } from './statements.ts';
import { describeFailure, type TableStatus, waitingError } from './table-status.ts';
import type { Table } from './tables.ts';

/** Errors that one record can cause: its values, constraints, limits, triggers and repeated columns. */
const DATA_STATE = /^(?:2[1237]|44|54|P0|42701|428C9)/;
/** A table is locked, or a table, column or schema disappeared after the catalog was read. */
export const UNAVAILABLE_STATE = /^(?:55P03|42P01|42703|42704|3F000)$/;
/** The server has ended the connection. */
const CONNECTION_STATE = /^(?:08|57P|25P03)/;
const FOREIGN_KEY_VIOLATION = '23503';
const UNIQUE_VIOLATION = '23505';
const EXCLUSION_VIOLATION = '23P01';
/** The client's timeout applies to a whole round trip. */
const STATEMENTS_PER_ROUND_TRIP = 250;

/** PostGIS reports an invalid value as an internal error. The source file tells it from an internal error of the server. */
const isPostgisError = (error: unknown): boolean =>
  sqlState(error) === 'XX000' &&
  /^(?:lwgeom|geography|gserialized)/.test((error as { file?: string }).file ?? '');

export const isBadData = (error: unknown): boolean =>
  isErrorOf(error, DataError) || DATA_STATE.test(sqlState(error) ?? '') || isPostgisError(error);

interface Step extends Statement {
  readonly run?: Run;
}

interface Failure {
  readonly cause: unknown;
  /** Undefined if a deferred constraint has failed. */
  readonly run: Run | undefined;
}

const CHECK: readonly Step[] = [
  { text: 'SET CONSTRAINTS ALL IMMEDIATE' },
  { text: 'SET CONSTRAINTS ALL DEFERRED' },
];

const needsRow = ([row]: Run): boolean => row.needsRow === true && !row.isHeld;

/** Writes rows in their order, and finds those that are bad or must wait. */
export class RowWriter {
  private readonly options: Options;
  private readonly context: SinkContext;
  private readonly status: TableStatus;
  /** The replica tables whose keys the current write notes. */
  private noting: ReadonlyMap<string, Table> | undefined;
  /** By partition: the record that waits for a row of another partition. */
  private readonly waits = new Map<
    string,
    { readonly offset: number; readonly untilMs: number; isOver: boolean }
  >();

  constructor(options: Options, context: SinkContext, status: TableStatus) {
    this.options = options;
    this.context = context;
    this.status = status;
  }

  /** Tries all rows at once. After a failure it halves the range until a row fails alone. */
  async write(
    client: PostgresClient,
    all: readonly Row[],
    pending: PendingRecords,
    noting?: ReadonlyMap<string, Table>,
  ): Promise<void> {
    this.noting = noting;
    const violating = new Set<string>();
    let rows = all.filter(({ record }) => pending.has(record) && !pending.omitted.has(record));
    if (this.options.isReplica) rows = await markHeld(client, rows);
    let size = rows.length;
    for (let row = rows[0]; row !== undefined; row = rows[0]) {
      size = Math.min(size, rows.length);
      const failure = await this.attempt(client, rows.slice(0, size));
      if (failure === undefined) {
        rows = rows.slice(size);
        size *= 2;
      } else if (!isBadData(failure.cause)) {
        this.postponeTable(rows, failure, pending);
        rows = rows.filter(({ record }) => pending.has(record));
      } else if (size > 1) size = Math.ceil(size / 2);
      else if (this.options.isReplica)
        rows = await this.resolve(client, [row, ...rows.slice(1)], failure.cause, pending);
      else {
        const written = failure.run === undefined ? await this.writeWithLaterRows(client, rows) : 0;
        if (written === 0) {
          violating.add(partitionOf(row.record.original));
          this.refuse(row, failure.cause, pending);
        }
        rows = rows.slice(Math.max(written, 1)).filter(({ record }) => pending.has(record));
      }
    }
    for (const { record } of this.waits.size > 0 ? all : [])
      if (pending.has(record) && !violating.has(partitionOf(record.original)))
        this.waits.delete(partitionOf(record.original));
  }

  /** A replica drops no row: it removes the first row's conflict, holds the row, or waits. Returns the rows that remain to be written. */
  private async resolve(
    client: PostgresClient,
    rows: Run,
    cause: unknown,
    pending: PendingRecords,
  ): Promise<Row[]> {
    const [row, ...later] = rows;
    const state = sqlState(cause);
    if (
      (state === UNIQUE_VIOLATION || state === EXCLUSION_VIOLATION) &&
      row.keyCount > 0 &&
      row.action !== 'delete' &&
      !row.isHeld
    ) {
      const table = this.noting?.get(row.table);
      const [run = rows] = runsOf(rows, this.options.maxRows);
      // If the delete fails, for example on a bad value of a later row, holding the row has the same result.
      if (
        table &&
        (await inSavepoint(client, () => deleteStaleConflicts(client, table, run, cause)).catch(() => 0)) > 0
      )
        return [...rows];
      const key = keyOf(row);
      return rows.map((one) =>
        one.table === row.table && keyOf(one) === key ? { ...one, isHeld: true } : one,
      );
    }
    const error = waitingError(row.table, cause);
    pending.postpone(row.record.original, error);
    this.status.failed(row.table, error);
    return later.filter(({ record }) => pending.has(record));
  }

  /** Later rows may satisfy a deferred constraint that the first row violates. Returns how many rows were written. */
  private async writeWithLaterRows(client: PostgresClient, rows: readonly Row[]): Promise<number> {
    for (let size = 1; size < rows.length; ) {
      size = Math.min(size < 8 ? size + 1 : size * 2, rows.length);
      const failure = await this.attempt(client, rows.slice(0, size));
      if (failure === undefined) return size;
      if (failure.run !== undefined) break;
    }
    return 0;
  }

  private postponeTable(rows: readonly Row[], { cause, run }: Failure, pending: PendingRecords): void {
    if (run === undefined) throw cause;
    const { table } = run[0];
    const isUnavailable = UNAVAILABLE_STATE.test(sqlState(cause) ?? '');
    if (!isUnavailable && !this.options.isReplica)
      throw isTransient(cause) ? cause : new Error(describeFailure(table, cause), { cause });
    const error = isUnavailable
      ? new RetriableError(`the table ${table} is locked or was altered: ${causeOf(cause)}`, { cause })
      : waitingError(table, cause);
    for (const row of rows) if (row.table === table) pending.postpone(row.record.original, error);
    this.status.failed(table, error);
  }

  private refuse(row: Row, cause: unknown, pending: PendingRecords): void {
    const message = `the table ${row.table} refused the record: ${causeOf(cause)}`;
    if (!this.mayWait(row, sqlState(cause))) {
      pending.rejected.set(row.record, new DataError(message, { cause }));
      return;
    }
    const error = new RetriableError(
      `${message}; it waits up to constraint.wait.ms for the records of other partitions`,
      { cause },
    );
    pending.postpone(row.record.original, error);
    this.status.failed(row.table, error);
  }

  /** Partitions have no common order, so another one may still add the referenced row or release the unique value. */
  private mayWait({ record: { original }, action }: Row, state: string | undefined): boolean {
    const dependsOnOrder =
      state === FOREIGN_KEY_VIOLATION || (state === UNIQUE_VIOLATION && action !== 'insert');
    if (!dependsOnOrder || this.context.partitions === undefined) return false;
    const nowMs = this.context.env.clock.monotonicMs();
    let wait = this.waits.get(partitionOf(original));
    // After one wait in vain, the partition does not wait again until a batch has no bad row.
    if (wait === undefined || (!wait.isOver && wait.offset !== original.offset)) {
      wait = { offset: original.offset, untilMs: nowMs + this.options.constraintWaitMs, isOver: false };
      this.waits.set(partitionOf(original), wait);
    }
    wait.isOver = nowMs >= wait.untilMs;
    return !wait.isOver;
  }

  private stepsOf(run: Run): Step[] {
    const { table, action, isHeld } = run[0];
    if (isHeld) return [{ run, ...holdStatement(run[0], this.context.name) }];
    // `flatMap` is several times slower.
    const values: (string | null)[] = [];
    for (const { parameters } of run) values.push(...parameters);
    const step = { text: statementOf(run), values, run };
    // PostgreSQL does not truncate a table that has pending checks.
    if (action === 'truncate')
      return [...CHECK, step, ...(this.options.isReplica ? [{ run, text: discardStatement(table) }] : [])];
    return this.noting?.has(table) && action !== 'delete' ? [step, { run, ...noteKeys(run) }] : [step];
  }

  /** Writes the rows and checks deferred constraints. After a failure, none of the rows is written. */
  private async attempt(client: PostgresClient, rows: readonly Row[]): Promise<Failure | undefined> {
    const runs = runsOf(rows, this.options.maxRows);
    const needsRows = runs.some(needsRow);
    const steps: Step[] = [
      { text: 'SAVEPOINT attempt' },
      ...runs.flatMap((run) => this.stepsOf(run)),
      ...CHECK,
      ...(needsRows ? [] : [{ text: 'RELEASE attempt' }]),
    ];
    const counts: number[] = [];
    try {
      for (let at = 0; at < steps.length; at += STATEMENTS_PER_ROUND_TRIP)
        await runPipeline(client, steps.slice(at, at + STATEMENTS_PER_ROUND_TRIP), (count) =>
          counts.push(count),
        );
    } catch (cause) {
      if (sqlState(cause) === undefined || CONNECTION_STATE.test(sqlState(cause) ?? '')) throw cause;
      await client.query('ROLLBACK TO attempt; RELEASE attempt');
      return { cause, run: steps[counts.length]?.run };
    }
    if (needsRows) {
      const { run } =
        steps.find(({ run }, at) => run && needsRow(run) && (counts[at] ?? 0) < run.length) ?? {};
      await client.query(`${run ? 'ROLLBACK TO attempt;' : ''} RELEASE attempt`);
      if (run)
        return {
          run,
          cause: this.options.isReplica ? new RetriableError(MISSING_ROW) : new Error(MISSING_ROW),
        };
    }
    // A replica's snapshot sends the missing rows.
    if (this.options.isReplica) return undefined;
    for (const [at, { run }] of steps.entries()) {
      const missing = run?.[0].action === 'update' ? run.length - (counts[at] ?? 0) : 0;
      if (missing > 0) this.context.log.warn(`${missing} updates found no row in ${run?.[0].table}`);
    }
    return undefined;
  }
}
