import { closestWord } from '../../../base/closest-word.ts';
import { FIRST_WARNING_MS, type OutageLog } from '../../../base/outage-log.ts';
import type { Env } from '../../../env/env.ts';
import { BrokerError } from '../common/kafka-error.ts';
import type { OpenConnection } from './broker-pool.ts';
import type { ClusterMetadata } from './cluster-metadata.ts';
import { listTopicNames } from './topic-names.ts';
import {
  asSubject,
  CONTROLLER,
  causeOf,
  lookedUpCoordinator,
  missingTopicCause,
  NO_CONTROLLER,
  topicOf,
  topicSubject,
} from './wait-causes.ts';

/** A topic that is being created is unknown for a moment. */
const MISSING_TOPIC_WARNING_MS = 3000;
/** Early enough for the response to arrive before the warning. */
const SIMILAR_TOPIC_LOOKUP_MS = 1000;
/** Failures that are further apart than this and the backoff belong to different waits. */
const MAX_GAP_MS = 7000;
/** A consumer looks for a missing topic only between its fetches of the others. */
const MAX_TOPIC_GAP_MS = 120_000;
const MAX_WAITS = 100;

interface Wait {
  /** Set if the wait ends when this topic is in the metadata. */
  topic: string | undefined;
  startMs: number;
  /** Without another failure by then, the client is assumed to have given up. */
  expiresMs: number;
  error?: BrokerError;
  loggedCause?: string;
  isLookedUp?: boolean;
  similarTopic?: string | undefined;
}

interface WaitsOptions {
  readonly env: Env;
  /** Undefined if the client's owner reports all problems itself. */
  readonly outages: OutageLog | undefined;
  readonly retryBackoffMaxMs: number;
  readonly idleConnection: () => OpenConnection | undefined;
}

/**
 * Tells the user about broker errors that a client keeps retrying, and when they end. Each wait has a subject that
 * starts its log lines, such as `Topic orders`. Of several waits with the same cause, only one is logged.
 */
export class Waits {
  private readonly options: WaitsOptions;
  /** By subject. */
  private readonly waits = new Map<string, Wait>();
  /** A broker that has not heard from a controller lists no brokers, and all its errors have that cause. */
  private isMetadataEmpty = false;

  constructor(options: WaitsOptions) {
    this.options = options;
  }

  /** Lets frequent callers of {@link ended} skip building a subject. */
  get isEmpty(): boolean {
    return this.waits.size === 0;
  }

  /**
   * Records an error that will be retried, and returns the subject to pass to {@link ended}, which is the error's
   * own by default. Network errors are left to `ConnectionTroubles`.
   */
  failed(error: unknown, given?: string): string | undefined {
    if (!(error instanceof BrokerError)) return undefined;
    if (this.isMetadataEmpty || error.code === 'NOT_CONTROLLER') {
      this.logIfDue(CONTROLLER, this.extend(CONTROLLER), NO_CONTROLLER, FIRST_WARNING_MS);
      return CONTROLLER;
    }
    const isOwn = given === undefined || lookedUpCoordinator(error) !== undefined;
    const subject = isOwn ? asSubject(error.subject) : given;
    const topic = isOwn ? topicOf(error) : undefined;
    const wait = this.extend(subject, topic);
    wait.error = error;
    if (topic !== undefined && error.code === 'UNKNOWN_TOPIC_OR_PARTITION') {
      this.lookUpSimilar(topic, wait);
      this.logIfDue(subject, wait, missingTopicCause(topic, wait.similarTopic), MISSING_TOPIC_WARNING_MS);
    } else this.logIfDue(subject, wait, causeOf(error), FIRST_WARNING_MS);
    return subject;
  }

  /** Logs a wait for a topic that the caller has timed itself. */
  waitedForTopic(topic: string, cause: string, waitedMs: number): void {
    const subject = topicSubject(topic);
    this.extend(subject, topic).loggedCause = cause;
    this.options.outages?.waiting(subject, cause, waitedMs);
  }

  /** Records that the client's owner has printed this wait, so that only its end is logged. */
  alreadyLogged(subject: string, cause: string): void {
    this.extend(subject).loggedCause = cause;
    this.options.outages?.alreadyLogged(subject);
  }

  ended(subject: string | undefined): void {
    if (subject === undefined) return;
    if (this.waits.get(subject)?.loggedCause !== undefined) this.options.outages?.waitEnded(subject);
    this.waits.delete(subject);
  }

  /** The last error of a wait that still lasts. */
  errorOf(subject: string): BrokerError | undefined {
    const wait = this.waits.get(subject);
    return wait !== undefined && wait.expiresMs >= this.nowMs ? wait.error : undefined;
  }

  /** Called with the number of brokers that a metadata response or a coordinator lookup names. */
  brokersListed(count: number): void {
    if (this.isMetadataEmpty && count > 0) this.ended(CONTROLLER);
    this.isMetadataEmpty = count === 0;
  }

  metadataChanged({ topics }: ClusterMetadata): void {
    for (const [subject, { topic }] of this.waits)
      if (topic !== undefined && topics.has(topic)) this.ended(subject);
  }

  private get nowMs(): number {
    return this.options.env.clock.monotonicMs();
  }

  /** Starts or continues a wait. One that exceeds `MAX_WAITS` is not kept, so it never becomes due. */
  private extend(subject: string, topic?: string): Wait {
    const { nowMs, waits } = this;
    const wait = waits.get(subject) ?? { topic, startMs: nowMs, expiresMs: nowMs };
    wait.topic ??= topic;
    if (wait.expiresMs < nowMs) wait.startMs = nowMs;
    wait.expiresMs =
      nowMs + this.options.retryBackoffMaxMs + (topic === undefined ? MAX_GAP_MS : MAX_TOPIC_GAP_MS);
    if (waits.size >= MAX_WAITS)
      for (const [name, { expiresMs }] of waits) if (expiresMs < nowMs) waits.delete(name);
    if (waits.size < MAX_WAITS) waits.set(subject, wait);
    return wait;
  }

  private logIfDue(subject: string, wait: Wait, cause: string, afterMs: number): void {
    const { nowMs } = this;
    if (nowMs - wait.startMs < afterMs) return;
    const covers = (other: Wait): boolean =>
      other.loggedCause !== undefined &&
      other.expiresMs >= nowMs &&
      (wait.topic === undefined ? other.error?.code === wait.error?.code : other.loggedCause === cause);
    if (wait.loggedCause === undefined && [...this.waits.values()].some(covers)) {
      // Start over, so that this wait is not logged just because the other one ends a moment earlier.
      wait.startMs = nowMs;
      return;
    }
    wait.loggedCause = cause;
    this.options.outages?.waiting(subject, cause, nowMs - wait.startMs);
  }

  /** Only commands do this: there a person has typed the name, and the list of all topics can be large. */
  private lookUpSimilar(topic: string, wait: Wait): void {
    const { env, idleConnection } = this.options;
    if (env.waitLog === undefined || wait.isLookedUp || this.nowMs - wait.startMs < SIMILAR_TOPIC_LOOKUP_MS)
      return;
    const open = idleConnection();
    if (open === undefined) return;
    wait.isLookedUp = true;
    listTopicNames(open).then(
      (names) => {
        wait.similarTopic = closestWord(
          topic,
          names.filter((name) => name !== topic),
        );
      },
      (error: unknown) => env.log.debug('cannot look for a topic with a similar name', { topic, error }),
    );
  }
}
