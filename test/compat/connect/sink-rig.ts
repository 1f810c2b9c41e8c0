import type { ConnectWorker } from '../../../tools/peers/connect.ts';
import type { Postgres } from '../../../tools/peers/postgres.ts';
import { until } from '../../../tools/until.ts';
import { taskStatus } from './capture-rig.ts';
import type { PostgresProxy } from './postgres-proxy.ts';

export type Row = { readonly id: number } & Record<string, unknown>;

export interface Rig {
  readonly postgres: Postgres;
  readonly proxy: PostgresProxy;
  readonly bootstrapServers: string;
  worker: ConnectWorker;
  startWorker(): Promise<ConnectWorker>;
  /** Starts a sink that connects through the proxy, unless `settings` say otherwise. */
  sink(name: string, settings: Record<string, string>): Promise<void>;
  send(topic: string, rows: readonly Row[]): Promise<unknown>;
  /** Waits until the table has rows with these ids. */
  has(table: string, ids: string): Promise<unknown>;
}

export const WAIT = { withinMs: 60_000, everyMs: 100 };

export const shows = (rig: Rig, name: string, trace: RegExp): Promise<unknown> =>
  until(`${trace} in the status`, async () => trace.test(await taskStatus(rig.worker, name)), WAIT);
