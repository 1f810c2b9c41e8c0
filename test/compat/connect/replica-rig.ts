import assert from 'node:assert/strict';
import type { ProgressReport } from '../../../src/connect/core/progress.ts';
import { type ConnectWorker, startOurConnect } from '../../../tools/peers/connect.ts';
import { Postgres, type PostgresVersion } from '../../../tools/peers/postgres.ts';
import { startOurs } from '../../../tools/peers/targets.ts';
import type { Toolbox } from '../../../tools/peers/toolbox.ts';
import { until } from '../../../tools/until.ts';
import { Workspace } from '../../../tools/workspace.ts';

export interface TaskReport {
  readonly state: string;
  readonly worker_id: string;
  readonly trace?: string;
  readonly progress?: ProgressReport;
}

/** A killed worker's tasks start again within seconds. */
const WORKER = {
  'session.timeout.ms': '4000',
  'heartbeat.interval.ms': '500',
  'scheduled.rebalance.max.delay.ms': '0',
  'consumer.session.timeout.ms': '4000',
  'consumer.heartbeat.interval.ms': '500',
  'consumer.metadata.max.age.ms': '1000',
  'offset.flush.interval.ms': '1000',
};
const BROKER = { 'group.min.session.timeout.ms': '1000', 'group.initial.rebalance.delay.ms': '0' };

/** PostgreSQL with the databases `postgres` and `copy`, a broker and a worker. */
export class ReplicaRig {
  readonly toolbox: Toolbox;
  readonly workspace: Workspace;
  readonly postgres: Postgres;
  readonly bootstrap: string;
  private running: ConnectWorker | undefined;

  private constructor(toolbox: Toolbox, workspace: Workspace, postgres: Postgres, bootstrap: string) {
    this.toolbox = toolbox;
    this.workspace = workspace;
    this.postgres = postgres;
    this.bootstrap = bootstrap;
  }

  /** Starts the servers, runs `body`, and removes them. `root` is another checkout for the first worker. */
  static async run<T>(
    toolbox: Toolbox,
    version: PostgresVersion,
    body: (rig: ReplicaRig) => Promise<T>,
    root?: string,
  ): Promise<T> {
    const postgres = await Postgres.create({}, version);
    const workspace = new Workspace('replica');
    try {
      await postgres.query('CREATE DATABASE copy');
      const broker = await startOurs(toolbox, { data: workspace.dir('data'), overrides: BROKER });
      const rig = new ReplicaRig(toolbox, workspace, postgres, broker.bootstrap);
      try {
        await rig.replaceWorker(root);
        return await body(rig);
      } finally {
        await rig.running?.stop('SIGKILL');
        await broker.stop('SIGKILL');
      }
    } finally {
      await postgres.remove();
      workspace.remove();
    }
  }

  get worker(): ConnectWorker {
    return this.running ?? assert.fail('no worker has been started');
  }

  /** Kills the worker and starts another. */
  async replaceWorker(root = this.toolbox.root): Promise<void> {
    await this.running?.stop('SIGKILL');
    const { bootstrap, workspace } = this;
    this.running = await startOurConnect(this.toolbox, {
      bootstrap,
      workspace,
      root,
      config: WORKER,
      args: ['--log-level', 'info'],
    });
  }

  /** Waits until the current worker runs all tasks. */
  async awaitTasks(): Promise<void> {
    const runsHere = (task: TaskReport): boolean =>
      task.state === 'RUNNING' && this.worker.url.endsWith(task.worker_id);
    await until('the tasks', async () => (await this.tasks()).every(runsHere), { everyMs: 250 });
  }

  /** The tasks of all connectors. Throws if one has failed. */
  async tasks(): Promise<TaskReport[]> {
    const { status, body } = await this.worker.call('GET', '/connectors?expand=status');
    assert.equal(status, 200, JSON.stringify(body));
    const tasks = Object.values(body as Record<string, { status: { tasks: TaskReport[] } }>).flatMap(
      (connector) => connector.status.tasks,
    );
    for (const { state, trace } of tasks) assert.notEqual(state, 'FAILED', trace);
    return tasks;
  }
}
