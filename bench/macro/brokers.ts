import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { ApacheKraft } from '../../tools/peers/apache-kraft.ts';
import { Daemon } from '../../tools/peers/process.ts';
import { startApache, startOurs, type Target } from '../../tools/peers/targets.ts';
import { Workspace } from '../../tools/workspace.ts';
import { Bed, type Defer, Shared } from './bed.ts';
import { FLOOR, killedLater, type Make, startEach } from './makes.ts';
import type { Job, Side } from './turns.ts';

/** A listener of SSL, and what its clients need. */
interface TlsListener {
  readonly bootstrap: string;
  /** The CA certificate as PEM. */
  readonly ca: string;
  /** The file of settings for Java's clients. */
  readonly clientFile: string;
}

/** What a Kafka load runs on. */
export interface Brokers extends Side {
  readonly bootstrap: string;
  readonly pids: readonly number[];
  readonly zookeeper?: string;
  /** Records are produced and consumed there; topics are still created at `bootstrap`. */
  readonly tls?: TlsListener;
  /** Settings of each topic that a load creates. */
  readonly topicConfig?: Readonly<Record<string, string>>;
}

/** Apache's default for `flush.messages`. */
export const NEVER = '9223372036854775807';
/** For the tables that are not about durability, so that both implementations do the same work. */
export const UNSYNCED = { 'log.flush.interval.messages': NEVER };

/**
 * Deleted topics free their disk space soon, so that one load's writeback does not slow the next. Not
 * immediately: Apache's broker polls at this interval even when nothing is deleted.
 */
export const brokerConfig = {
  ...UNSYNCED,
  'log.segment.delete.delay.ms': '100',
  'log.initial.task.delay.ms': '0',
};

export const newDirectory = ({ workspace }: Job): string => mkdtempSync(join(workspace.path, 'server-'));

/** One broker and one ZooKeeper server, without data. */
export function startSingle(
  { kind, toolbox }: Pick<Make, 'kind' | 'toolbox'>,
  job: Job,
  config: Readonly<Record<string, string>> = {},
  env: Readonly<Record<string, string>> = {},
): Promise<Target> {
  const overrides = { ...brokerConfig, ...config };
  if (kind === 'apache') return startApache(toolbox, job.workspace, overrides, env);
  return startOurs(toolbox, { data: join(newDirectory(job), 'data'), overrides, env });
}

/** Starts brokers of the newest Apache Kafka, of which the first is also the controller. */
export async function startKraft(
  job: Job,
  defer: Defer,
  brokers: number,
  config: Readonly<Record<string, string>> = {},
): Promise<ApacheKraft> {
  // A workspace can hold the log directories of only one KRaft cluster.
  const workspace = new Workspace();
  defer(async () => workspace.remove());
  // The heap is Apache's default, which the brokers of 3.9 have too.
  const options = { brokers, heap: '1g', config: { ...brokerConfig, ...config } };
  return killedLater(defer, await ApacheKraft.start(job.toolbox, workspace, options));
}

/** Starts a Node program that prints its brokers as `streamkeeper start` does. */
async function startProgram(
  job: Job,
  defer: Defer,
  args: readonly string[],
): Promise<Pick<Brokers, 'bootstrap' | 'pids'>> {
  const daemon = new Daemon(process.execPath, args, { logFile: join(newDirectory(job), 'output.log') });
  defer(() => daemon.stop());
  const [, bootstrap = ''] = await daemon.shows(/^Kafka\s+(\S+)\n/m, 60_000);
  return { bootstrap, pids: [daemon.pid] };
}

/** A single server of each implementation, and the floor. */
export const singles = new Bed<Brokers>(async (job, defer) => {
  const floor = [join(job.toolbox.root, 'dist/bench/macro/floor/main.js'), newDirectory(job)];
  return [
    ...(await startEach(job, async (make) => killedLater(defer, await startSingle(make, job)))),
    { name: FLOOR, ...(await startProgram(job, defer, floor)) },
  ];
});

/** The broker on which clients, stream processors and Connect workers are compared. */
export const ourBroker = new Shared<Target>(async (job, defer) =>
  killedLater(defer, await startSingle({ kind: 'ours', toolbox: job.toolbox }, job)),
);
