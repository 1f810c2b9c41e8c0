import { StreamsError } from '../../core/errors.ts';
import type { EventClock, Processor, ProcessorContext } from '../../core/processor.ts';
import type { Change, StreamRecord, Windowed } from '../../core/record.ts';
import type { StoreSpec } from '../../core/store.ts';
import { invalidTopology } from '../../graph/graph.ts';
import { requireSerdes, type Serdes, type TableNode } from '../../graph/nodes.ts';
import { COMPACTED, changelogConfigs } from '../../state/changelog-configs.ts';
import { SuppressBuffer, type Update } from './suppress-buffer.ts';
import type { AggregatedTable } from './windowed-table.ts';
import { checkInteger } from './windows.ts';

export interface SuppressOptions extends Serdes {
  /** `'windowCloses'`, or for how many milliseconds of stream time a key's updates are held back. */
  readonly until: 'windowCloses' | number;
  readonly name?: string | undefined;
  readonly maxRecords?: number | undefined;
  readonly maxBytes?: number | undefined;
  /** Default: `'emit'` with a time limit. `'windowCloses'` allows only `'fail'`. */
  readonly whenFull?: 'emit' | 'fail' | undefined;
  readonly logged?: boolean | undefined;
  readonly topicConfigs?: Readonly<Record<string, string>> | undefined;
}

interface Limits {
  /** Whether the wait is counted from the window's end, so that each window is emitted once. */
  readonly final: boolean;
  readonly waitMs: number;
  readonly maxRecords: number;
  readonly maxBytes: number;
  readonly emitWhenFull: boolean;
}

const PREFIX = 'KTABLE-SUPPRESS-';

export function suppress(table: AggregatedTable, options: SuppressOptions): TableNode {
  const { graph } = table;
  const name = options.name ?? graph.name(PREFIX);
  const storeName = options.name === undefined ? graph.storeName(PREFIX) : `${name}-store`;
  const limits = limitsOf(name, table, options);
  const serdes = requireSerdes(`the store ${storeName}`, options, table);
  const settings = { name: storeName, logged: options.logged, topicConfigs: options.topicConfigs, ...serdes };
  const spec: StoreSpec<SuppressBuffer> = {
    name: storeName,
    serdes,
    changelogConfigs: changelogConfigs(settings, COMPACTED),
    open: (context) => new SuppressBuffer(settings, context),
  };
  table.enableSendingOldValues(true);
  if (limits.final) table.windows?.requireFinal();
  const loggedOldValue = limits.final ? table.loggedOldValue : undefined;
  graph.addProcessor({
    name,
    parents: [table.name],
    stores: [spec],
    releases: limits.final ? 'windows' : 'records',
    create: (context) => new Suppression(context, context.store(spec), limits, loggedOldValue),
  });

  return {
    graph,
    name,
    ...serdes,
    windows: table.windows,
    enableSendingOldValues: () => true,
    valueGetter() {
      // An update that waits in the parent's cache is not in the buffer yet, and must not be visible.
      const parent = table.valueGetter(true);
      return {
        stores: [spec, ...parent.stores],
        open(context) {
          const buffer = context.store(spec);
          const get = parent.open(context);
          return (key) => {
            const prior = buffer.prior(key);
            if (prior === undefined) return get(key);
            // The buffer does not keep the timestamp of the prior value.
            return limits.final || prior.value === null ? undefined : { value: prior.value, timestamp: -1 };
          };
        },
      };
    },
    materialize: () => undefined,
  };
}

function limitsOf(name: string, table: TableNode, options: SuppressOptions): Limits {
  const { until, maxRecords, maxBytes } = options;
  const final = until === 'windowCloses';
  const { whenFull = final ? 'fail' : 'emit' } = options;
  if (table.historyMs !== undefined) throw invalidTopology(`${name} cannot suppress a versioned table`);
  const waitMs = final ? table.windows?.closeAfterMs : checkInteger('the time limit of suppress', until, 0);
  if (waitMs === undefined)
    throw invalidTopology(
      `${name} waits for windows to close, but its table has no windows: give it a time limit`,
    );
  if (whenFull !== 'fail' && (final || whenFull !== 'emit'))
    throw invalidTopology(
      `whenFull of ${name} must be 'fail', or with a time limit 'emit', but is '${whenFull}'`,
    );
  return {
    final,
    waitMs,
    maxRecords: maxRecords === undefined ? Infinity : checkInteger('maxRecords', maxRecords, 0),
    maxBytes: maxBytes === undefined ? Infinity : checkInteger('maxBytes', maxBytes, 0),
    emitWhenFull: whenFull === 'emit',
  };
}

class Suppression implements Processor {
  private readonly context: ProcessorContext;
  private readonly buffer: SuppressBuffer;
  private readonly limits: Limits;
  private readonly loggedOldValue: AggregatedTable['loggedOldValue'];
  private readonly clock: EventClock;
  private streamTime: number;

  constructor(
    context: ProcessorContext,
    buffer: SuppressBuffer,
    limits: Limits,
    loggedOldValue: AggregatedTable['loggedOldValue'],
  ) {
    this.context = context;
    this.buffer = buffer;
    this.limits = limits;
    this.loggedOldValue = loggedOldValue;
    this.clock = context.eventClock((time) => this.advance(time), limits.waitMs);
    // After a crash the buffer can be ahead of the committed offsets.
    this.streamTime = Math.min(buffer.latestTimestamp, context.streamTime, this.clock.watermark);
    context.onIdle((time) => this.advance(time));
  }

  process(record: StreamRecord): void {
    const { buffer, limits, loggedOldValue } = this;
    const change = record.value as Change;
    const update =
      loggedOldValue === undefined ? change : { newValue: change.newValue, oldValue: loggedOldValue(change) };
    const time = limits.final ? (record.key as Windowed).window.end : record.timestamp;
    buffer.put(record, update, time, this.context.position);
    this.advance(this.clock.observe(record.timestamp));
    while (buffer.count > limits.maxRecords || buffer.bytes > limits.maxBytes) {
      // Updates that wait only for the watermark must not stop the application.
      if (!limits.emitWhenFull && buffer.earliest <= this.clock.pendingTime - limits.waitMs) return;
      const first = limits.emitWhenFull ? buffer.shift(Infinity) : undefined;
      if (first === undefined)
        throw new StreamsError(
          'INVALID_STATE',
          `its buffer is full with ${buffer.count} records of ${buffer.bytes} bytes: raise maxRecords or maxBytes`,
        );
      if (first !== null) this.emit(first);
    }
  }

  private advance(time: number): void {
    const before = this.streamTime;
    this.context.undo?.add(() => {
      this.streamTime = before;
    });
    if (time > before) this.streamTime = time;
    const limit = this.streamTime - this.limits.waitMs;
    for (let first = this.buffer.shift(limit); first !== undefined; first = this.buffer.shift(limit))
      if (first !== null) this.emit(first);
  }

  /** The old value is the one last emitted. Kafka Streams 3.9 forwards that of the last update, which was suppressed. */
  private emit({
    key,
    value: { newValue, oldValue },
    timestamp,
    headers,
  }: StreamRecord<unknown, Update>): void {
    const { final } = this.limits;
    if (final && newValue === null) return;
    const value: Change = { newValue, oldValue: final ? null : oldValue, isLatest: true };
    this.context.release({ key, value, timestamp, headers });
  }
}
