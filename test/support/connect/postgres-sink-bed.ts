import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { after, before, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import pg from 'pg';
import { KEYS } from '../../../src/connect/connectors/postgres-sink/config.ts';
import { postgresSink } from '../../../src/connect/connectors/postgres-sink/index.ts';
import { partitionOf } from '../../../src/connect/connectors/postgres-sink/pending-records.ts';
import { parseConfig, type Settings } from '../../../src/connect/core/config.ts';
import type { SinkContext, SinkPartitionControl, SinkTask } from '../../../src/connect/core/connector.ts';
import { ProgressTracker } from '../../../src/connect/core/progress.ts';
import type { Schema, SinkRecord } from '../../../src/connect/core/record.ts';
import type { Env } from '../../../src/env/env.ts';
import { recordedLog } from '../recorded-log.ts';
import { PgliteServer } from './pglite-server.ts';

export type Fields = Record<string, number | bigint | string | null>;
export interface Origin {
  readonly topic?: string;
  readonly partition?: number;
}

function schemaOf(fields: Fields): Schema {
  const typeOf = (value: unknown) =>
    typeof value === 'number' ? 'int32' : typeof value === 'bigint' ? 'int64' : 'string';
  return {
    type: 'struct',
    fields: Object.entries(fields).map(([name, value]) => ({
      name,
      schema: { type: typeOf(value), optional: true },
    })),
  };
}

let server: PgliteServer;
let observer: pg.Client;

/** One task of the PostgreSQL sink, with a scripted worker. Its default topic and table is `t`. */
export class SinkBed {
  readonly server = server;
  readonly warnings: string[] = [];
  readonly infos: string[] = [];
  readonly epochs = new Map<string, { id: string; stored?: number }>();
  readonly timers = new Set<() => void>();
  nowMs = 0;
  logStart = 0;
  partitionCount = 1;
  followsGap = false;
  /** What the last `put` has asked of the worker, such as `postpone t-0@3: ERROR`, `reject 3: ERROR` or `commit`. */
  calls: string[] = [];
  onCommit: (() => void) | undefined;
  private readonly log = recordedLog(this.warnings, this.infos);
  private readonly clock = { nowMs: () => this.nowMs, monotonicMs: () => this.nowMs } as Env['clock'];
  readonly progress = new ProgressTracker(this.clock, this.log);
  private readonly ends = new Map<string, number>();
  private task: SinkTask | undefined;

  private readonly control: SinkPartitionControl = {
    postpone: (place, error) =>
      void this.calls.push(`postpone ${partitionOf(place)}@${place.offset}: ${error}`),
    checkpoint: (first) => {
      const epoch = this.epochs.get(partitionOf(first)) ?? { id: 'first' };
      this.epochs.set(partitionOf(first), epoch);
      const setStored = (offset: number) => {
        epoch.stored = offset;
      };
      return {
        cluster: 'k',
        group: 'g',
        epoch: epoch.id,
        stored: epoch.stored,
        followsGap: this.followsGap,
        setStored,
      };
    },
    startOffset: async () => this.logStart,
    partitionCount: () => this.partitionCount,
    commit: async () => {
      await nextTurn();
      this.onCommit?.();
      this.calls.push('commit');
    },
  };

  /** Closes the previous task. */
  async open(settings: Settings = {}): Promise<void> {
    await this.close();
    const context = this.context(settings);
    this.task = await postgresSink.open(parseConfig(KEYS, context.settings), context);
  }

  async validate(settings: Settings): Promise<string[]> {
    const context = this.context(settings);
    const problems = await postgresSink.validate?.(parseConfig(KEYS, context.settings), context);
    return (problems ?? []).map(({ key, message }) => `${key}: ${message}`);
  }

  async close(): Promise<void> {
    await this.task?.close?.();
    this.task = undefined;
  }

  /** The next record of a partition. */
  record(parts: Partial<SinkRecord>, { topic = 't', partition = 0 }: Origin = {}): SinkRecord {
    const offset = this.ends.get(partitionOf({ topic, partition })) ?? 0;
    this.ends.set(partitionOf({ topic, partition }), offset + 1);
    return { topic, value: null, ...parts, original: { topic, partition, offset } };
  }

  /** Without `fields`, a tombstone. */
  row(id: number, fields?: Fields, origin?: Origin): SinkRecord {
    const value = fields && { value: { id, ...fields }, valueSchema: schemaOf({ id, ...fields }) };
    return this.record({ key: { id }, keySchema: schemaOf({ id }), ...value }, origin);
  }

  async put(records: readonly SinkRecord[], { signal } = new AbortController()): Promise<void> {
    assert.ok(this.task);
    this.calls = [];
    try {
      await this.task.put(records, signal);
    } finally {
      assert.deepEqual(getEventListeners(signal, 'abort'), []);
    }
  }

  /** Fires the only timer, which is that of a replica's check, and waits for its report. */
  async check(): Promise<string> {
    assert.equal(this.timers.size, 1);
    return new Promise((resolve) => {
      this.progress.onProblems = (summary) => resolve(summary ?? '');
      for (const fire of [...this.timers]) fire();
    });
  }

  /** The committed rows, each with spaces between its values. */
  async sql(text: string): Promise<string[]> {
    const { rows = [] } = await observer.query({ text, rowMode: 'array' });
    return rows.map((row) => row.map(String).join(' '));
  }

  async has(table: string, ...rows: string[]): Promise<void> {
    assert.deepEqual(await this.sql(`SELECT * FROM ${table} ORDER BY 1`), rows);
  }

  offsets(): Promise<string[]> {
    return this.sql('SELECT topic, partition, next_offset FROM streamkeeper_sink_offsets ORDER BY 1, 2');
  }

  /** The names that have an error in the status. */
  failing(): string[] {
    return this.progress.report().resources.flatMap(({ name, error }) => (error === null ? [] : name));
  }

  /** Resolves when the server has only `count` connections of the sink. */
  async connections(count: number): Promise<void> {
    for (let turn = 0; turn < 100 && server.sockets.size > count + 1; turn++) await this.sql('SELECT');
    assert.equal(server.sockets.size - 1, count, 'open connections');
  }

  private context(settings: Settings): SinkContext {
    const after = (_: number, action: () => void) => {
      const cancel = () => void this.timers.delete(fire);
      const fire = () => {
        cancel();
        action();
      };
      this.timers.add(fire);
      return { cancel };
    };
    return {
      env: { clock: this.clock, timers: { after } },
      name: 'c',
      log: this.log,
      settings: { 'connection.url': server.url, topics: 't,u', ...settings },
      progress: this.progress,
      partitions: this.control,
      retained: new Set(),
      reject: ({ original }: SinkRecord, error: unknown) =>
        void this.calls.push(`reject ${original.offset}: ${error}`),
    } as unknown as SinkContext;
  }
}

/** Asserts that each text matches its pattern, and that there are no others. */
export function matchAll(texts: readonly string[], ...patterns: RegExp[]): void {
  assert.equal(texts.length, patterns.length, texts.join('\n'));
  for (const [at, pattern] of patterns.entries()) assert.match(texts[at] ?? '', pattern);
}

/** The queries that were sent before the previous one on their connection had finished. */
const overlapping: unknown[] = [];

/** Starts the database for the tests of a file, which needs its own process. */
export async function useDatabase(): Promise<void> {
  server = await PgliteServer.start();
  observer = new pg.Client({ connectionString: server.url, query_timeout: 20_000 });
  before(() => observer.connect());
  after(async () => {
    await observer.end();
    await server.close();
  });
  const busy = new WeakSet<pg.Client>();
  const { query } = pg.Client.prototype;
  pg.Client.prototype.query = function (this: pg.Client, ...args: unknown[]) {
    if (busy.has(this)) overlapping.push(args[0]);
    const result = Reflect.apply(query, this, args);
    if (!(result instanceof Promise)) return result;
    busy.add(this);
    return result.finally(() => busy.delete(this));
  } as typeof query;
}

/** A test on an empty database. The sink must wait for each query, and leave no connection, timer or waiting table when it closes. */
export function withSink(name: string, body: (bed: SinkBed) => Promise<void>): void {
  it(name, { timeout: 60_000 }, async () => {
    const bed = new SinkBed();
    await bed.sql('RESET ROLE; DROP SCHEMA public CASCADE; CREATE SCHEMA public');
    try {
      await body(bed);
    } finally {
      server.breaks = undefined;
      await bed.close();
    }
    await bed.connections(0);
    assert.deepEqual([overlapping.splice(0), bed.timers.size, bed.failing()], [[], 0, []]);
  });
}
