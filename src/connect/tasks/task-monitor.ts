import { errorMessage } from '../../base/error-message.ts';
import { parseConfig } from '../core/config.ts';
import type { SourceConnector, SourceMonitor } from '../core/connector.ts';
import type { RetainedWal, TaskProgress } from '../core/progress.ts';
import { pluginContext, type TaskHost } from './host.ts';
import type { TaskOptions } from './session.ts';

type MonitorOptions = Pick<TaskOptions, 'name' | 'settings' | 'redact'>;

/** Runs the `monitor` of a source connector, whether its task runs, has failed or is paused. */
export class TaskMonitor {
  retainedWal: RetainedWal | undefined;
  private readonly host: TaskHost;
  private readonly options: MonitorOptions;
  private readonly monitor: SourceMonitor | undefined;

  constructor(host: TaskHost, connector: SourceConnector, options: MonitorOptions, progress: TaskProgress) {
    this.host = host;
    this.options = options;
    const settings = { ...connector.defaults, ...options.settings };
    this.monitor = connector.monitor?.(parseConfig(connector.config, settings), {
      ...pluginContext(host, { ...options, settings }),
      progress,
      setRetainedWal: (sizes) => {
        this.retainedWal = sizes;
      },
    });
  }

  /** Never rejects. */
  async close(isDeleted: boolean): Promise<void> {
    const { name, redact } = this.options;
    try {
      await this.monitor?.close(isDeleted);
    } catch (cause) {
      const error = redact?.(errorMessage(cause)) ?? errorMessage(cause);
      this.host.env.log.warn('the monitor of a task did not close cleanly', { connector: name, error });
    }
  }
}
