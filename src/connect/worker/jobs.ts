import { unlessAborted } from '../../base/abort.ts';
import { CoalescedTask } from '../../base/coalesced-task.ts';
import { errorMessage } from '../../base/error-message.ts';
import { pause } from '../../base/pause.ts';
import { COMMON_KEYS } from '../core/common-keys.ts';
import { parseConfig } from '../core/config.ts';
import { type ProgressReport, ProgressTracker } from '../core/progress.ts';
import type { PluginsApi, ResolvedConfig } from '../plugins/plugins-api.ts';
import { fenceSourceTasks } from '../tasks/connector-offsets.ts';
import { isExactlyOnce, pluginContext, type TaskHost } from '../tasks/host.ts';
import { isRecoverable, retryDelayMs } from '../tasks/session.ts';
import { TaskMonitor } from '../tasks/task-monitor.ts';
import { TaskRunner } from '../tasks/task-runner.ts';
import type { ConfigLog } from './config-log.ts';
import type { StoredConnector } from './config-state.ts';
import { configRecords, isSameConfig } from './records.ts';
import type { StatusLog } from './status-log.ts';
import type { Job, JobControl } from './supervisor.ts';
import { unitKey } from './units.ts';
import { type Properties, WorkerError } from './worker-api.ts';

export interface WorkerParts {
  readonly host: TaskHost;
  readonly plugins: PluginsApi;
  readonly log: ConfigLog;
  readonly statuses: StatusLog;
}

/** Runs a connector or a task until its signal is aborted or it has nothing left to do. Never rejects. */
export async function runJob(parts: WorkerParts, job: Job, control: JobControl): Promise<void> {
  const { connector, task } = job;
  let redact = (text: string): string => text;
  try {
    const isPaused = connector.target === 'PAUSED';
    const isReady = connector.target === 'STARTED' && connector.hasCurrentTasks && connector.isFenced;
    if (task !== undefined && !isPaused && !isReady) return control.report('UNASSIGNED');
    if (connector.target !== 'STARTED') control.report(connector.target);
    const stored = task === undefined ? connector.config : (connector.tasks[task] ?? {});
    const resolved = await unlessAborted(parts.plugins.resolve(stored), control.signal);
    redact = resolved.redact;
    const run = new JobRun(parts, connector, resolved, control);
    if (task === undefined) await unlessAborted(run.connector(), control.signal);
    else await (isPaused ? run.pausedTask(task) : run.task(task));
  } catch (error) {
    if (control.signal.aborted) return;
    const trace = redact(String(error));
    parts.host.env.log.error('A connector or task has failed', { key: job.key, error: trace });
    // As in Kafka Connect, a connector that does not run keeps its state even if its plugin is missing.
    if (connector.target === 'STARTED') control.report('FAILED', trace);
  }
}

class JobRun {
  private readonly parts: WorkerParts;
  /** As it was when the job began. */
  private readonly stored: StoredConnector;
  private readonly resolved: ResolvedConfig;
  private readonly control: JobControl;

  constructor(parts: WorkerParts, stored: StoredConnector, resolved: ResolvedConfig, control: JobControl) {
    this.parts = parts;
    this.stored = stored;
    this.resolved = resolved;
    this.control = control;
  }

  /** A connector's work is to store its task configs, and to fence the tasks before them. */
  async connector(): Promise<void> {
    if (this.stored.target !== 'STARTED') return this.retry(() => this.fence());
    const { host, plugins } = this.parts;
    for (const warning of await plugins.warningsOf(this.stored.config))
      host.env.log.warn("Check a connector's setting", { connector: this.stored.name, warning });
    const work = async (): Promise<void> => {
      const configs = await this.taskConfigs();
      this.control.report('RUNNING');
      await this.store(configs);
      await this.fence();
    };
    await this.retry(work, (reason) => this.control.report('RUNNING', `Retrying after ${reason}`));
  }

  async task(taskId: number): Promise<void> {
    const { host, log, statuses } = this.parts;
    const { control, resolved } = this;
    const { name } = this.stored;
    if (control.signal.aborted) return;
    const requests = new CoalescedTask(() =>
      this.retry(() => log.write(() => (control.isCurrent() ? [configRecords.restart(unitKey(name))] : []))),
    );
    const runner = new TaskRunner(host, {
      name,
      taskId,
      settings: resolved.values,
      redact: resolved.redact,
      onStatus: ({ state, trace }) => control.report(state, trace),
      onTopic: (topic) => statuses.recordTopic(name, taskId, topic),
      requestTaskConfigs: () =>
        void requests.run().catch((error: unknown) => {
          if (!control.signal.aborted)
            host.env.log.error('Cannot request new task configs', {
              connector: name,
              error: errorMessage(error),
            });
        }),
      confirmOwnership: async () => {
        await log.read();
        if (!control.isCurrent()) throw new Error('the task has been reassigned or reconfigured');
      },
    });
    statuses.track(unitKey(name, taskId), () => runner.progressReport(), control.signal);
    await this.atEnd((isDeleted) => runner.stop({ isDeleted }));
  }

  /** A paused source still uses its external system, for example with a replication slot. */
  async pausedTask(taskId: number): Promise<void> {
    const { host, plugins, statuses } = this.parts;
    const { name } = this.stored;
    const { values: settings, redact } = this.resolved;
    if (plugins.typeOf(settings['connector.class']) !== 'source') return;
    const connector = await host.plugins.connector(settings['connector.class']?.trim() ?? '');
    if (connector.kind !== 'source' || connector.monitor === undefined || this.control.signal.aborted) return;
    const progress = new ProgressTracker(host.env.clock, host.env.log.child({ connector: name }), redact);
    const monitor = new TaskMonitor(host, connector, { name, settings, redact }, progress);
    // Without the lag, a paused task does not count as stalled.
    const report = (): ProgressReport => ({ ...progress.report(), ...monitor.retainedWal, lag: null });
    statuses.track(unitKey(name, taskId), report, this.control.signal);
    await this.atEnd((isDeleted) => monitor.close(isDeleted));
  }

  /** Calls `stop` when the job is aborted, and waits for it. */
  private atEnd(stop: (isDeleted: boolean) => Promise<void>): Promise<void> {
    const isDeleted = (): boolean => this.parts.log.state.connector(this.stored.name) === undefined;
    return new Promise((resolve) =>
      this.control.signal.addEventListener('abort', () => resolve(stop(isDeleted()))),
    );
  }

  private async taskConfigs(): Promise<Properties[]> {
    const { host } = this.parts;
    const { name, config } = this.stored;
    const { values } = this.resolved;
    const plugin = await host.plugins.connector(values['connector.class']?.trim() ?? '');
    const settings = { ...plugin.defaults, ...values };
    const { tasksMax } = parseConfig({ 'tasks.max': COMMON_KEYS['tasks.max'] }, settings);
    const parsed = parseConfig(plugin.config, settings);
    const additions =
      (await plugin.taskConfigs?.(parsed, tasksMax, pluginContext(host, { name, settings }))) ??
      Array.from({ length: plugin.kind === 'sink' ? tasksMax : 1 }, (): Properties => ({}));
    if (additions.length > tasksMax)
      throw new Error(
        `The connector returned ${additions.length} task configs, but tasks.max is ${tasksMax}`,
      );
    // The topic must have a config provider's reference, and not the secret that it stands for.
    const references = new Map(
      Object.entries(config).flatMap(([key, text]) =>
        values[key] && values[key] !== text ? [[values[key], text]] : [],
      ),
    );
    return additions.map((addition) => ({
      ...config,
      ...Object.fromEntries(
        Object.entries(addition).map(([key, text]) => [key, references.get(text) ?? text]),
      ),
    }));
  }

  private store(configs: readonly Properties[]): Promise<void> {
    const { name } = this.stored;
    const plan = () => {
      const now = this.current();
      const isSame =
        now?.tasks.length === configs.length &&
        configs.every((one, task) => isSameConfig(one, now.tasks[task]));
      if (now === undefined || (isSame && now.hasCurrentTasks)) return [];
      const records = configRecords.tasks(name, configs, now.tasks.length);
      const count = this.producerCount(configs.length);
      const isFirst = now.producerCount === 0 && (count === 0 || now.tasksVersion < 0);
      // A single task fences its predecessor by itself.
      const isSingle = now.isFenced && now.tasks.length === 1 && now.producerCount === 1 && count === 1;
      return isFirst || isSingle ? [...records, configRecords.taskCount(name, count)] : records;
    };
    // A takeover usually changes nothing, and then need not fence other writers of the config topic.
    return plan().length === 0 ? Promise.resolve() : this.parts.log.write(plan);
  }

  private async fence(): Promise<void> {
    const { host, log } = this.parts;
    const before = this.current();
    if (before === undefined || before.isFenced || before.tasksVersion < 0) return;
    const { name } = before;
    const count = this.producerCount(before.tasks.length);
    if (before.producerCount > 0 || count > 0)
      await fenceSourceTasks(
        host,
        { name, settings: this.resolved.values },
        before.producerCount,
        this.control.signal,
      );
    await log.write(() =>
      this.current()?.tasksVersion === before.tasksVersion ? [configRecords.taskCount(name, count)] : [],
    );
  }

  private producerCount(tasks: number): number {
    const { host, plugins } = this.parts;
    return isExactlyOnce(host) && plugins.typeOf(this.resolved.values['connector.class']) !== 'sink'
      ? tasks
      : 0;
  }

  /** The connector's latest state, unless this job has been replaced. */
  private current(): StoredConnector | undefined {
    return this.control.isCurrent() ? this.parts.log.state.connector(this.stored.name) : undefined;
  }

  private async retry(work: () => Promise<void>, report?: (reason: string) => void): Promise<void> {
    const { env } = this.parts.host;
    const { signal } = this.control;
    for (let failures = 1; ; failures++) {
      try {
        return await work();
      } catch (error) {
        if (signal.aborted || !(error instanceof WorkerError || isRecoverable(error))) throw error;
        const reason = this.resolved.redact(String(error));
        env.log.warn('A connector is retrying', { connector: this.stored.name, error: reason });
        report?.(reason);
        await pause(env.timers, retryDelayMs(env, failures), signal);
      }
    }
  }
}
