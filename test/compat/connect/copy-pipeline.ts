import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../../../tools/until.ts';
import { captureSettings, putConnector, taskStatus } from './capture-rig.ts';
import type { ReplicaRig } from './replica-rig.ts';

export type Side = 'source' | 'sink';
/** An undefined value removes its key. */
export type Changes = Record<string, string | undefined>;

/** A source for one schema of the database `postgres`, and a sink for the same schema of `copy`. */
export class CopyPipeline {
  readonly rig: ReplicaRig;
  readonly schema: string;
  readonly settings: Record<Side, Changes>;

  constructor(rig: ReplicaRig, schema: string) {
    const { postgres } = rig;
    this.rig = rig;
    this.schema = schema;
    this.settings = {
      source: captureSettings(postgres, {
        'topic.prefix': schema,
        'slot.name': schema,
        'publication.name': schema,
        'schema.include.list': schema,
        'status.update.interval.ms': '200',
      }),
      sink: {
        'connector.class': 'PostgresSink',
        'topics.regex': `${schema}\\..*`,
        'connection.url': postgres.jdbcUrl('copy'),
        'connection.user': postgres.user,
        'connection.password': postgres.password,
        // biome-ignore lint/suspicious/noTemplateCurlyInString: the variable of the configuration has this syntax
        'table.name.format': `${schema}.${'${source.table}'}`,
        'auto.create': 'true',
        'auto.evolve': 'true',
      },
    };
  }

  static async create(rig: ReplicaRig, schema: string): Promise<CopyPipeline> {
    for (const database of ['postgres', 'copy'])
      await rig.postgres.query(`CREATE SCHEMA ${schema}`, database);
    return new CopyPipeline(rig, schema);
  }

  sql(text: string, database = 'postgres'): Promise<Record<string, unknown>[]> {
    return this.rig.postgres.query(`SET search_path = ${this.schema}; ${text}`, database);
  }

  /** Creates or changes a connector, which restarts its task. */
  async put(side: Side, changes: Changes = {}): Promise<void> {
    await putConnector(this.rig.worker, this.nameOf(side), Object.assign(this.settings[side], changes));
  }

  /** The trace of the task, if it has failed. */
  async failure(side: Side): Promise<string | undefined> {
    const status = await taskStatus(this.rig.worker, this.nameOf(side));
    return status.startsWith('FAILED') ? status : undefined;
  }

  /** Describes the first query whose rows differ between the databases. */
  async difference(queries: readonly string[]): Promise<string | undefined> {
    for (const query of queries) {
      const original = await this.sql(query);
      // A copy that has had no row has no table.
      const copy = await this.sql(query, 'copy').catch((error) =>
        error.code === '42P01' ? [] : [`${error}`],
      );
      if (isDeepStrictEqual(copy, original)) continue;
      const at = original.findIndex((row, index) => !isDeepStrictEqual(row, copy[index]));
      const [wanted, found] = [original, copy].map((rows) => JSON.stringify(rows.at(at))?.slice(0, 500));
      return `${query} has ${original.length} rows, and ${copy.length} in the copy: ${wanted}, but ${found}`;
    }
    return undefined;
  }

  /** Waits until the queries give the same rows in both databases. `onFailure` must remove the cause of a failed task. */
  async settle(
    queries: readonly string[],
    onFailure = async (_: Side, trace: string): Promise<void> => assert.fail(trace),
  ): Promise<void> {
    let difference: string | undefined;
    const isSettled = async (): Promise<boolean> => {
      for (const side of ['source', 'sink'] as const) {
        const trace = await this.failure(side);
        if (trace === undefined) continue;
        await onFailure(side, trace);
        return false;
      }
      difference = await this.difference(queries);
      return difference === undefined;
    };
    await until('an equal copy', isSettled, { withinMs: 60_000, everyMs: 200 }).catch(async (cause) => {
      const { body } = await this.rig.worker.call('GET', '/connectors?expand=status');
      throw new Error(`${this.schema}: ${cause}\n${difference}\n${JSON.stringify(body).slice(0, 3000)}`, {
        cause,
      });
    });
  }

  async remove(): Promise<void> {
    for (const side of ['source', 'sink'] as const)
      await this.rig.worker.call('DELETE', `/connectors/${this.nameOf(side)}`);
    const drop = (): Promise<boolean> =>
      this.sql(`SELECT pg_drop_replication_slot('${this.schema}')`).then(
        () => true,
        () => false,
      );
    await until('the slot is free', drop);
  }

  private nameOf(side: Side): string {
    return `${this.schema}-${side}`;
  }
}
