import { ZERO_UUID } from '../../../../wire/kafka/schema/index.ts';

/** The fetch parameters of one partition. */
export interface WantedPartition {
  readonly topic: string;
  /** All zeros if unknown. */
  readonly topicId: string;
  readonly partition: number;
  readonly fetchOffset: number;
  readonly currentLeaderEpoch: number;
  readonly maxBytes: number;
}

/** The session part of a fetch request. */
export interface SessionRequest {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  /** Partitions that are new to the session or have changed. */
  readonly added: readonly WantedPartition[];
  readonly forgotten: readonly WantedPartition[];
}

const NO_SESSION = 0;
/** The epoch of a full fetch, which opens a session. */
const FIRST_EPOCH = 0;
/** The epoch that closes a session. */
const FINAL_EPOCH = -1;
const MAX_EPOCH = 0x7fff_ffff;

/**
 * An incremental fetch session with one broker, in which requests list only changes (KIP-227). Corresponds to
 * `FetchSessionHandler`.
 *
 *   none --response with an id--> open --response with the id--> open
 *   open --error, response without an id, no response--> none
 */
export class FetchSession {
  private id = NO_SESSION;
  private epoch = FIRST_EPOCH;
  /** The session's partitions once the broker has received the request in flight. */
  private partitions = new Map<string, WantedPartition>();
  private byId = true;

  /** Whether the request in flight and its response may use topic ids. Version 13 and later require them. */
  get usesTopicIds(): boolean {
    return this.byId;
  }

  /** Builds the request for `wanted`. Handle its response before building the next one. */
  next(wanted: readonly WantedPartition[]): SessionRequest {
    const byId = wanted.every(({ topicId }) => topicId !== ZERO_UUID);
    // A session uses either topic names or topic ids, not both.
    if (byId !== this.byId) this.failed(true);
    this.byId = byId;
    const before = this.partitions;
    this.partitions = new Map(wanted.map((one) => [`${one.topic}-${one.partition}`, one]));
    if (this.epoch === FIRST_EPOCH) {
      return { sessionId: this.id, sessionEpoch: FIRST_EPOCH, added: wanted, forgotten: [] };
    }
    const forgotten: WantedPartition[] = [];
    for (const [key, known] of before) {
      const now = this.partitions.get(key);
      // A recreated topic has a new id and counts as a different topic.
      if (now === undefined || now.topicId !== known.topicId) forgotten.push(known);
    }
    const added: WantedPartition[] = [];
    for (const [key, now] of this.partitions) {
      if (!isSame(now, before.get(key))) added.push(now);
    }
    return { sessionId: this.id, sessionEpoch: this.epoch, added, forgotten };
  }

  /** Applies the session id of a successful response. */
  handleResponse(sessionId: number): void {
    if (sessionId === NO_SESSION) {
      this.reset();
      return;
    }
    this.epoch = this.epoch === MAX_EPOCH || this.epoch < 1 ? 1 : this.epoch + 1;
    this.id = sessionId;
  }

  /** The next request opens a new session, and closes the old one if that is still there. */
  failed(keepId: boolean): void {
    if (!keepId) this.id = NO_SESSION;
    this.epoch = FIRST_EPOCH;
    this.partitions = new Map();
  }

  /** Returns the request that closes the session, or undefined if there is no session. */
  close(): SessionRequest | undefined {
    if (this.id === NO_SESSION) return undefined;
    const sessionId = this.id;
    this.reset();
    return { sessionId, sessionEpoch: FINAL_EPOCH, added: [], forgotten: [] };
  }

  private reset(): void {
    this.id = NO_SESSION;
    this.epoch = FIRST_EPOCH;
    this.partitions = new Map();
  }
}

function isSame(now: WantedPartition, known: WantedPartition | undefined): boolean {
  return (
    known !== undefined &&
    now.topicId === known.topicId &&
    now.fetchOffset === known.fetchOffset &&
    now.currentLeaderEpoch === known.currentLeaderEpoch &&
    now.maxBytes === known.maxBytes
  );
}
