import { errorMessage } from '../../base/error-message.ts';
import { isRetriableSerdeError } from '../../clients/kafka/common/serde.ts';
import { firstCause } from '../../clients/kafka/handlers/transform.ts';
import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';
import type { TopologyModel } from '../core/model.ts';
import { SchemaNotLoaded, schemaLoaders } from '../core/state-serdes.ts';
import { serdeBackOff } from './retry.ts';

/** Half of a registry client's default `latestTtlMs`. */
const POLL_INTERVAL_MS = 30_000;

/** Loads the schemas of an instance's stores and internal topics, and waits while the registry is unavailable. */
export class StateSchemas {
  private readonly env: Env;
  private readonly loaders: readonly (() => Promise<void>)[];
  private readonly valueLoaders: readonly (() => Promise<void>)[];
  private pollTimer: Timer | undefined;
  private readonly missing = new Set<SchemaNotLoaded>();
  private refreshing: Promise<void> | undefined;
  private isClosed = false;

  constructor(env: Env, model: TopologyModel, applicationId: string) {
    this.env = env;
    this.loaders = schemaLoaders(model, applicationId);
    this.valueLoaders = schemaLoaders(model, applicationId, ['value']);
  }

  /** Runs before the first record. */
  async load(): Promise<void> {
    for (const load of this.loaders) await this.retrying(load);
    this.schedulePoll();
  }

  /** Notes the cause of a rollback. If it is a missing schema, no task starts before that is loaded. */
  rolledBack(error: unknown): void {
    const cause = firstCause(error);
    if (cause instanceof SchemaNotLoaded) this.missing.add(cause);
  }

  /** Runs before a task starts, because its previous owner may have written with a newer schema. */
  async refresh(): Promise<void> {
    for (const error of this.missing) {
      await this.retrying(error.load);
      this.missing.delete(error);
    }
    if (this.loaders.length === 0) return;
    this.refreshing ??= this.loadNewVersions(this.loaders, 'a task starts').finally(() => {
      this.refreshing = undefined;
    });
    await this.refreshing;
  }

  close(): void {
    this.isClosed = true;
    this.pollTimer?.cancel();
  }

  /** A store cannot wait for the registry, so a new version must be loaded before a value needs it. */
  private schedulePoll(): void {
    if (this.isClosed || this.valueLoaders.length === 0) return;
    this.pollTimer = this.env.timers.after(POLL_INTERVAL_MS, () => {
      void this.loadNewVersions(this.valueLoaders, 'processing continues').then(() => this.schedulePoll());
    });
  }

  /** The loaded schemas usually suffice, so an outage does not keep a task from starting. */
  private async loadNewVersions(loaders: readonly (() => Promise<void>)[], outcome: string): Promise<void> {
    try {
      for (const load of loaders) await load();
    } catch (error) {
      if (!this.isClosed)
        this.env.log.warn(`${outcome} without looking for new schemas: ${errorMessage(error)}`);
    }
  }

  private async retrying(load: () => Promise<void>): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await load();
      } catch (error) {
        if (this.isClosed || !isRetriableSerdeError(error)) throw error;
        await serdeBackOff(this.env)(error, attempt);
      }
    }
  }
}
