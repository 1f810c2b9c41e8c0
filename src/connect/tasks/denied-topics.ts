import { pause } from '../../base/pause.ts';
import { Admin } from '../../clients/kafka/admin/admin.ts';
import { isKafkaError, KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { parseAdminConfig } from '../../clients/kafka/config/admin-config.ts';
import type { SourceTask } from '../core/connector.ts';
import type { SourcePosition, SourceRecord } from '../core/record.ts';
import { clientProperties } from './host.ts';
import { encodeOffsetMap } from './offset-format.ts';
import type { EncodedRecord } from './pipeline.ts';
import type { Session } from './session.ts';

/** The time between checks of a denied topic. */
const CHECK_MS = 5000;

/** Whether a write has failed, or its transaction, because of the ACLs of a topic. */
export function isDeniedWrite(error: unknown): boolean {
  const cause = isKafkaError(error, 'TRANSACTION_ABORTABLE') ? error.cause : error;
  return isKafkaError(cause, 'TOPIC_AUTHORIZATION_FAILED');
}

/**
 * Finds the topics that the task's producer may not write to, because one such record would abort the whole transaction. A source
 * partition is paused at its first record for such a topic, and its offset stays before that record for the rest of the session.
 * Without `onPause`, nothing is paused, and the caller skips such records.
 */
export class DeniedTopics {
  private readonly session: Session;
  private readonly admin: Admin;
  private readonly onPause: SourceTask['pause'];
  private readonly checked = new Set<string>();
  private readonly denied = new Map<string, Error>();
  /** By encoded source partition. */
  private readonly paused = new Map<string, Error>();

  constructor(session: Session, onPause: SourceTask['pause']) {
    this.session = session;
    this.onPause = onPause;
    // The producer's principal may differ from that of the worker's admin client.
    const properties = clientProperties(session.host, 'producer', session.context.settings);
    this.admin = new Admin(session.host.env, parseAdminConfig(properties).options);
    session.onClose(() => this.admin.close());
  }

  /**
   * Returns the records of a poll that must be left out, and pauses their source partitions. `origins` has the source record of
   * each encoded one.
   */
  async leftOut(
    records: readonly SourceRecord[],
    encoded: readonly EncodedRecord[],
    origins: readonly SourceRecord[],
  ): Promise<ReadonlySet<SourceRecord>> {
    await this.check(new Set(encoded.map(({ topic }) => topic)));
    const leftOut = new Set<SourceRecord>();
    if (this.denied.size === 0 || this.onPause === undefined) return leftOut;
    const errors = new Map(encoded.map(({ topic }, index) => [origins[index], this.denied.get(topic)]));
    const notified = new Set<string>();
    for (const record of records) {
      const key = encodeOffsetMap(record.sourcePartition);
      const error = this.paused.get(key) ?? errors.get(record);
      if (error === undefined) continue;
      leftOut.add(record);
      this.paused.set(key, error);
      if (!notified.has(key)) this.onPause(record, error);
      notified.add(key);
    }
    return leftOut;
  }

  errorOf(topic: string): Error | undefined {
    return this.denied.get(topic);
  }

  isPaused({ sourcePartition }: SourcePosition): boolean {
    return this.paused.size > 0 && this.paused.has(encodeOffsetMap(sourcePartition));
  }

  /** Resolves to the first denied topic that may be written to again. Rejects when the session ends. */
  async granted(): Promise<string> {
    const { host, signal } = this.session;
    for (;;) {
      await pause(host.env.timers, CHECK_MS, signal);
      for (const [topic, isAllowed] of await this.permissions([...this.denied.keys()]))
        if (isAllowed) return topic;
    }
  }

  private async check(topics: ReadonlySet<string>): Promise<void> {
    const names = [...topics].filter((topic) => !this.checked.has(topic));
    if (names.length === 0) return;
    const permissions = await this.session.wait(this.permissions(names), 'the permissions of topics');
    for (const topic of names) {
      this.checked.add(topic);
      if (permissions.get(topic) !== false) continue;
      const outcome = this.onPause === undefined ? 'are skipped' : 'wait';
      const message = `The worker may not write to the topic ${topic}, so its records ${outcome}. Grant Write on it to the principal of the worker's producer.`;
      this.denied.set(topic, new KafkaError('TOPIC_AUTHORIZATION_FAILED', message));
      this.session.context.log.warn(message);
    }
  }

  /** Omits a topic whose permission is unknown. A write to it reports the cause. */
  private async permissions(topics: readonly string[]): Promise<Map<string, boolean>> {
    const permissions = new Map<string, boolean>();
    if (topics.length === 0) return permissions;
    const options = { signal: this.session.signal, includeAuthorizedOperations: true };
    for (const [topic, outcome] of await this.admin.describeTopics(topics, options).settled()) {
      if (!(outcome instanceof KafkaError))
        permissions.set(topic, outcome.authorizedOperations?.includes('WRITE') ?? true);
      else if (outcome.code === 'TOPIC_AUTHORIZATION_FAILED') permissions.set(topic, false);
      else if (outcome.code === 'UNKNOWN_TOPIC_OR_PARTITION') permissions.set(topic, true);
    }
    return permissions;
  }
}
