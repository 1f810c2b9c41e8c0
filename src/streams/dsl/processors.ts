import { StreamsError } from '../core/errors.ts';
import type { Processor, ProcessorContext } from '../core/processor.ts';
import { type Header, NO_HEADERS, type StreamRecord } from '../core/record.ts';
import type { StoreSpec } from '../core/store.ts';
import { invalidTopology } from '../graph/graph.ts';
import type { StreamNode } from '../graph/nodes.ts';
import { known } from './option-names.ts';
import type { Named } from './options.ts';

export interface ValueOutput<V> {
  readonly value: V;
  /** Default: that of the record being processed, or the punctuator's. */
  readonly timestamp?: number | undefined;
  /** Default: those of the record being processed. */
  readonly headers?: readonly Header[] | undefined;
}

export interface KeyedOutput<K, V> extends ValueOutput<V> {
  readonly key: K;
}

/** A processor's link to its task. */
export interface TaskContext<Output>
  extends Pick<
    ProcessorContext,
    'applicationId' | 'partition' | 'streamTime' | 'position' | 'wallClock' | 'store' | 'schedule'
  > {
  /** Only while a record is being processed or, except in `processValues`, in a punctuator. */
  forward(record: Output): void;
}

/** Called once for each task. Returns the function that processes a record, or an object that also has `close`. */
export type ProcessorFactory<K, V, Output> = (
  context: TaskContext<Output>,
) => Processor<K, V> | ((record: StreamRecord<K, V>) => void);

export interface ProcessOptions extends Named {
  /** The stores that the processor uses. Processors that list the same store share it, and run in one task. */
  readonly stores?: readonly StoreSpec[] | undefined;
}

export type UntypedFactory = ProcessorFactory<unknown, unknown, Partial<KeyedOutput<unknown, unknown>>>;

/** Refuses a promise from a function that is not awaited, whose work a commit would not include. */
export function synchronous<T>(result: T, remedy: string): T {
  if (typeof (result as { then?: unknown } | null | undefined)?.then !== 'function') return result;
  // This error is the one to report; a rejection of the promise would end the process first.
  Promise.resolve(result).catch(() => {});
  throw new StreamsError(
    'INVALID_ARGUMENT',
    `a synchronous operator's function returned a promise: ${remedy}`,
  );
}

const WRITES = ['put', 'delete'];
const USE_ASYNC = 'do asynchronous work in mapAsync or mapValuesAsync';

/** @internal */
export function checkFunction(apply: unknown): void {
  if (typeof apply !== 'function')
    throw invalidTopology(`the operator needs a function, not ${typeof apply}`);
}

/** Wraps a joiner, an aggregator or a table's function, whose promise would be stored as if it were a value. */
export function refusingPromises<A, B, C, R>(apply: (a: A, b: B, c: C) => R): typeof apply {
  checkFunction(apply);
  return (a, b, c) => synchronous(apply(a, b, c), USE_ASYNC);
}

/** A view of a store that calls `beforeWrite` before each write. */
function guarded<S>(store: S, beforeWrite: () => void): S {
  const methods = store as Record<string, unknown>;
  const view: Record<string, unknown> = {};
  for (let owner = methods; owner !== Object.prototype; owner = Object.getPrototypeOf(owner)) {
    for (const name of Object.getOwnPropertyNames(owner)) {
      const method = methods[name];
      if (typeof method !== 'function' || name === 'constructor') continue;
      view[name] = WRITES.includes(name)
        ? (...args: unknown[]): unknown => {
            beforeWrite();
            return method.apply(store, args);
          }
        : method.bind(store);
    }
  }
  return view as S;
}

function createProcessor(
  create: UntypedFactory,
  task: ProcessorContext,
  keepsKey: boolean,
  stores: readonly StoreSpec[],
): Processor {
  let current: StreamRecord | undefined;
  let depth = 0;
  const views = new Map<StoreSpec, unknown>();
  const viewOf = (spec: StoreSpec): unknown =>
    guarded(task.store(spec), () => {
      if (depth > 0) return;
      throw new StreamsError(
        'INVALID_STATE',
        `write to the store ${spec.name} only while a record is being processed, or in a punctuator: other writes may never be committed. Use context.schedule instead of a timer`,
      );
    });
  for (const spec of stores) views.set(spec, viewOf(spec));
  const run = (record: StreamRecord | undefined, action: () => unknown): void => {
    const outer = current;
    current = record;
    depth++;
    try {
      synchronous(action(), USE_ASYNC);
    } finally {
      current = outer;
      depth--;
    }
  };
  const created = create({
    applicationId: task.applicationId,
    partition: task.partition,
    get streamTime() {
      return task.streamTime;
    },
    get position() {
      return task.position;
    },
    wallClock: () => task.wallClock(),
    store<S>(spec: StoreSpec<S>) {
      if (views.has(spec)) return views.get(spec) as S;
      throw invalidTopology(
        `the processor does not list the store ${spec.name}: add it to the option "stores"`,
      );
    },
    schedule: (everyMs, type, punctuator) =>
      task.schedule(everyMs, type, (timestamp) => {
        const record = keepsKey ? undefined : { key: null, value: null, timestamp, headers: NO_HEADERS };
        run(record, () => punctuator(timestamp));
      }),
    forward({ key = null, value = null, timestamp, headers }) {
      if (current === undefined) {
        const where = keepsKey ? '' : ', or in a punctuator';
        throw new StreamsError(
          'INVALID_STATE',
          `call forward only while a record is being processed${where}`,
        );
      }
      if (timestamp !== undefined && !(Number.isSafeInteger(timestamp) && timestamp >= 0))
        throw new StreamsError(
          'INVALID_TIMESTAMP',
          `cannot forward the timestamp ${timestamp}: use an integer of 0 or more`,
        );
      task.forward({
        key: keepsKey ? current.key : key,
        value,
        timestamp: timestamp ?? current.timestamp,
        headers: headers ?? current.headers,
      });
    },
  });
  const processor: Processor =
    typeof created === 'function' ? { process: created } : synchronous(created, USE_ASYNC);
  if (typeof processor?.process !== 'function')
    throw invalidTopology(
      'a processor must return the function for its records: (context) => (record) => { ... }',
    );
  return {
    process: (record) => run(record, () => processor.process(record)),
    close: () => processor.close?.(),
  };
}

/** @internal */
export function addUserProcessor(
  stream: StreamNode,
  create: UntypedFactory,
  keepsKey: boolean,
  options: ProcessOptions = {},
): StreamNode {
  const { graph } = stream;
  checkFunction(create);
  const { stores = [] } = known('a processor', options);
  const name = options.name ?? graph.name(keepsKey ? 'KSTREAM-PROCESSVALUES-' : 'KSTREAM-PROCESSOR-');
  graph.addProcessor({
    name,
    parents: [stream.name],
    stores,
    role: 'custom',
    skippable: stores.length === 0,
    forwardsStream: true,
    releases: stores.some(({ kind }) => kind !== 'key-value') ? 'records' : undefined,
    create: (context) => createProcessor(create, context, keepsKey, stores),
  });
  return keepsKey ? { ...stream, name, value: undefined } : { graph, name, repartitionRequired: true };
}
