import type { EventClock, ProcessorContext } from '../../core/processor.ts';
import { type Change, type Header, NO_HEADERS, type StreamRecord, type Windowed } from '../../core/record.ts';
import type { Cached, StoreEntry } from '../../state/store-types.ts';

/** `value` is null only with tumbling, hopping and session windows, as in Kafka Streams. A null result deletes. */
export type Aggregator = (aggregate: unknown, value: unknown, key: unknown) => unknown;

/** What all tasks know about one windowed aggregation. Operators downstream set the flags as they are added. */
export interface Aggregation {
  readonly storeName: string;
  readonly emitOnClose: boolean;
  sendOldValues: boolean;
  /** Whether updates are forwarded at once, even if they wait in the write cache. */
  forwardImmediately: boolean;
  /** Whether a window must not be updated once any input of a cogroup has closed it. */
  finalResults: boolean;
  initializer(): unknown;
  /** A deep copy of an aggregate, because aggregators may change theirs in place. */
  copy(aggregate: unknown, applicationId: string): unknown;
}

/** A window store or session store. A window's position in it is the window's start, or the session's end. */
interface PositionedStore extends Cached<Windowed, unknown> {
  readonly latestTimestamp: number;
  fetchClosed(
    from: number,
    to: number,
  ): Iterable<StoreEntry<Windowed, unknown> & { readonly timestamp?: number }>;
  retainFrom(position: number): void;
  flush(): void;
}

/**
 * One task's instance of a windowed aggregation, which the inputs of a cogroup share. This class has what is
 * common to all kinds of windows: stream time, the idle timeout, forwarding, and emit on close.
 */
export abstract class WindowAccumulator<S extends PositionedStore = PositionedStore> {
  protected readonly context: ProcessorContext;
  protected readonly aggregation: Aggregation;
  protected readonly store: S;
  /** Whether each write must be forwarded. Otherwise the cache forwards it, or the window's close does. */
  protected readonly forwardsWrites: boolean;
  /** The highest timestamp that the aggregation has seen, or that the idle timeout has reached, up to the watermark. */
  protected streamTime: number;
  private readonly clock: EventClock;
  /** Whether a window's close releases a result. Other windows stay open until the watermark is confirmed. */
  private readonly isFinal: boolean;
  /** Stream time minus this is the close time, which Kafka Streams commits for emit on close. */
  private readonly closeDelayMs: number;
  /** The close time minus this is the position of the first open window. */
  private readonly lengthMs: number;
  /** The close time up to which final results have been emitted. */
  private emitted: number | undefined;

  constructor(
    context: ProcessorContext,
    aggregation: Aggregation,
    store: S,
    closeDelayMs: number,
    lengthMs: number,
  ) {
    this.context = context;
    this.aggregation = aggregation;
    this.store = store;
    this.closeDelayMs = closeDelayMs;
    this.lengthMs = lengthMs;
    this.isFinal = aggregation.emitOnClose || aggregation.finalResults;
    // An update that fails downstream must be undone here too, or the next one would have a wrong old value.
    const mayBeUndone = context.undo !== undefined && aggregation.sendOldValues && !aggregation.finalResults;
    this.forwardsWrites =
      !aggregation.emitOnClose &&
      (aggregation.forwardImmediately ||
        mayBeUndone ||
        !store.onFlush(this.forward.bind(this), aggregation.sendOldValues));
    const delayMs = aggregation.emitOnClose
      ? closeDelayMs + lengthMs
      : aggregation.finalResults
        ? lengthMs
        : 0;
    this.clock = context.eventClock(
      (time) => this.advance(time, NO_HEADERS),
      delayMs,
      () => {
        if (!this.isFinal) store.retainFrom(this.firstNeeded());
      },
    );
    this.emitted = context.getMetadata(aggregation.storeName);
    // Kafka Streams 3.9 starts again at -1, which reopens closed windows. After a crash the store can be
    // ahead of the committed offsets, and the records that are processed again must not count as late.
    const restored = Math.min(store.latestTimestamp, context.streamTime, this.clock.watermark);
    this.streamTime = Math.max(restored, this.emitted === undefined ? -1 : this.emitted + closeDelayMs);
    // A restored store would hide the windows that are past its retention but not emitted yet.
    if (aggregation.emitOnClose) store.retainFrom(this.firstUnemitted());
    context.onIdle((time) => this.idle(time));
  }

  /** The record has a key. */
  abstract add(record: StreamRecord, aggregator: Aggregator, input: number): void;

  /** The old value for `forward`. Call it before the aggregator, which may change `aggregate`. */
  protected oldValue(aggregate: unknown): unknown {
    const needed = this.forwardsWrites && this.aggregation.sendOldValues && aggregate !== undefined;
    return needed ? this.aggregation.copy(aggregate, this.context.applicationId) : null;
  }

  protected forward(
    key: Windowed,
    newValue: unknown,
    oldValue: unknown,
    timestamp: number,
    headers: readonly Header[],
  ): void {
    const value: Change = { newValue, oldValue, isLatest: true };
    this.context.forward({ key, value, timestamp, headers });
  }

  /** The position of the first window that later records may still need. */
  protected firstNeeded(): number {
    return this.firstOpen(this.streamTime);
  }

  /** Whether a window can lie at the positions after `from`, up to and including `to`. */
  protected hasBoundary(_from: number, _to: number): boolean {
    return true;
  }

  protected firstOpen(streamTime: number): number {
    const time = this.isFinal ? streamTime : Math.min(streamTime, this.clock.confirmed);
    return time - this.closeDelayMs - this.lengthMs;
  }

  /**
   * Call this before writing a record. Kafka Streams 3.9 writes first, which can expire the closed windows
   * before it has emitted them.
   */
  protected advance(time: number, headers: readonly Header[]): void {
    const { streamTime, emitted } = this;
    this.context.undo?.add(() => {
      this.streamTime = streamTime;
      this.emitted = emitted;
    });
    if (time > streamTime) this.streamTime = Math.max(streamTime, this.clock.observe(time));
    if (this.aggregation.emitOnClose) this.emitClosed(headers);
    this.store.retainFrom(this.firstNeeded());
  }

  protected idle(time: number): void {
    // A suppression downstream must have each window's last update before it advances too.
    if (!this.aggregation.emitOnClose) this.store.flush();
    this.advance(time, NO_HEADERS);
  }

  /** The windows at these positions, both inclusive, in the order in which they are emitted. */
  protected closed(from: number, to: number): ReturnType<PositionedStore['fetchClosed']> {
    return this.store.fetchClosed(from, to);
  }

  private firstUnemitted(): number {
    return this.emitted === undefined ? 0 : this.emitted - this.lengthMs;
  }

  private emitClosed(headers: readonly Header[]): void {
    const to = this.firstOpen(this.streamTime) - 1;
    const from = this.firstUnemitted();
    if (to < from || (this.emitted !== undefined && !this.hasBoundary(from - 1, to))) return;
    for (const { key, value, timestamp } of this.closed(from, to)) {
      const change: Change = { newValue: value, oldValue: null, isLatest: true };
      this.context.release({ key, value: change, timestamp: timestamp ?? key.window.end, headers });
    }
    this.emitted = this.streamTime - this.closeDelayMs;
    this.context.setMetadata(this.aggregation.storeName, this.emitted);
  }
}
