/** What a Connect worker reports, as the console and `streamkeeper connector` show it. */

export interface ConnectorRow {
  readonly name: string;
  readonly type: string;
  readonly class: string;
  readonly state: string;
  readonly tasks: number;
  readonly runningTasks: number;
  readonly failedTasks: number;
  /** Running tasks with an error of their own, or of a topic, table or file. */
  readonly retryingTasks: number;
}

/** The progress of a task, or of one of its topics, tables or files. */
export interface ProgressRow {
  /** Null for the whole task. */
  readonly resource: string | null;
  readonly lastSuccess: number | null;
  readonly lag: number | null;
  readonly retries: number;
  readonly skipped: number;
  readonly skipReason: string | null;
  readonly error: string | null;
}

export interface TaskDetails extends RunStatus {
  readonly id: number;
  readonly isRetrying: boolean;
  /** The task, then its resources. Empty for Apache's workers. */
  readonly progress: readonly ProgressRow[];
  /** How many resources the worker has not listed. */
  readonly omittedResources: number;
}

/** The status of a connector or a task. */
export interface RunStatus {
  readonly state: string;
  readonly worker: string | null;
  /** The cause of a failure or of the current retries. */
  readonly trace: string | null;
}

export interface ConnectorDetails extends RunStatus {
  readonly type: string;
  /** About the configuration, such as an unknown key. Empty for Apache's workers. */
  readonly warnings: readonly string[];
  readonly tasks: readonly TaskDetails[];
  /** Sorted by key. The value of a secret is null. */
  readonly config: readonly (readonly [string, string | null])[];
}

/** Both parts are JSON text. */
export interface ConnectorOffset {
  readonly partition: string;
  readonly offset: string;
}

/** A config key that a plugin declares. */
export interface PluginKey {
  readonly name: string;
  readonly isRequired: boolean;
  readonly isSecret: boolean;
  readonly default: string | null;
  readonly documentation: string | null;
}

export interface KeyError {
  readonly key: string;
  readonly message: string;
}

export interface ConfigReview {
  readonly errors: readonly KeyError[];
  /** They do not prevent saving. Empty for Apache's workers. */
  readonly warnings: readonly string[];
}
