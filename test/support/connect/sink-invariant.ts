import type { SinkConnector, SinkContext, SinkTask } from '../../../src/connect/core/connector.ts';

/**
 * Checks that no partition has two writers. A task writes to a partition from its `put` until that call has ended, or the
 * next `flush` if it has one. The check runs when a call ends, so it does not apply to a killed task.
 */
export class SinkInvariant {
  readonly violations: string[] = [];
  /** The task with the latest `put`, by partition and connector. */
  private readonly writers = new Map<string, SinkContext>();

  observe(connector: SinkConnector): SinkConnector {
    return {
      ...connector,
      open: async (config, context) => this.observeTask(await connector.open(config, context), context),
    };
  }

  private observeTask(task: SinkTask, context: SinkContext): SinkTask {
    const unfinished = new Set<string>();
    const checked = async (call: 'put' | 'flush', run: () => unknown): Promise<void> => {
      try {
        await run();
      } finally {
        // The group does not wait for a task that was ended by force.
        if (!context.signal.aborted) this.check(context, call, unfinished);
        if (call === 'flush' || task.flush === undefined) unfinished.clear();
      }
    };
    return {
      put: (records, ...signals) => {
        this.check(context, 'flush', unfinished);
        for (const { original } of records) {
          const partition = `${original.topic}-${original.partition} of connector ${context.name}`;
          unfinished.add(partition);
          this.writers.set(partition, context);
        }
        return checked('put', () => task.put(records, ...signals));
      },
      ...(task.flush && { flush: () => checked('flush', () => task.flush?.()) }),
      close: () => task.close?.(),
    };
  }

  private check(context: SinkContext, call: string, partitions: ReadonlySet<string>): void {
    for (const partition of partitions) {
      const writer = this.writers.get(partition);
      if (writer === context) continue;
      this.violations.push(
        `${partition} has two writers: task ${writer?.taskId} received records before task ${context.taskId} had finished its ${call}`,
      );
    }
  }
}
