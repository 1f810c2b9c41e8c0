// The processors of a foreign-key join that run in the tasks of the left table.
import { assert } from '../../../base/assert.ts';
import type { Serde, SerdeContext } from '../../../clients/kafka/common/serde.ts';
import type { Processor, ProcessorContext } from '../../core/processor.ts';
import type { Change, StreamRecord } from '../../core/record.ts';
import type { ValueGetterSupplier } from '../../graph/nodes.ts';
import {
  keyContext,
  SUBSCRIBE_AND_RESPOND,
  SUBSCRIBE_AND_RESPOND_IF_FOUND,
  type SubscriptionResponse,
  UNSUBSCRIBE,
  UNSUBSCRIBE_AND_RESPOND,
} from './foreign-key-messages.ts';
import type { Joiner } from './table-join.ts';
import { valueHash } from './value-hash.ts';

interface LeftSideOptions {
  readonly isLeftJoin: boolean;
  readonly foreignKey: (key: unknown, value: unknown) => unknown;
  readonly joiner: Joiner;
  readonly rows: ValueGetterSupplier;
  readonly topic: string;
  readonly responses: string;
  readonly key: Serde<unknown>;
  readonly value: Serde<unknown>;
  readonly foreignKeySerde: Serde<unknown>;
}

/** What the sender and the resolver of one task share. */
interface TaskState {
  sender?: ProcessorContext;
  /** The left keys whose current value has been subscribed again, until the response arrives. */
  readonly repeated: Set<string>;
  /** By left key: a part of the hash in its last subscription. A missing entry can cause a repeated result. */
  readonly sent: Map<string, number>;
  readonly leftKeyContext: SerdeContext;
}

const MAX_SENT_HASHES = 20_000;

const shortHash = (hash: Buffer): number => hash.readInt32BE(0);

export class LeftSide {
  readonly #options: LeftSideOptions;
  readonly #keyContext: SerdeContext;
  readonly #valueContext: SerdeContext;
  /** By the task's instance of the left table's store. */
  readonly #tasks = new WeakMap<object, TaskState>();

  constructor(options: LeftSideOptions) {
    this.#options = options;
    this.#keyContext = { topic: options.topic, part: 'key' };
    this.#valueContext = { topic: options.topic, part: 'value' };
  }

  /** Turns the changes of the left table into subscriptions. */
  sender(context: ProcessorContext): Processor {
    const { isLeftJoin } = this.#options;
    const state = this.#stateOf(context);
    state.sender = context;
    return {
      process: (record) => {
        const { newValue, oldValue, isLatest } = record.value as Change;
        if (!isLatest) return context.drop(record, 'outOfOrder');
        if (newValue === null && oldValue === null) return;
        if (state.repeated.size > 0) state.repeated.delete(this.#id(state, record.key));
        const from = this.#foreignKey(record.key, oldValue);
        const to = this.#foreignKey(record.key, newValue);
        if (from === null && to === null && !isLeftJoin) return context.drop(record, 'nullKey');
        const hash = this.#hash(newValue);
        if (to === null && !isLeftJoin) return this.#send(state, record, from, UNSUBSCRIBE_AND_RESPOND, hash);
        const moves = from !== null && (to === null || !this.#isSameForeignKey(from, to));
        if (moves) this.#send(state, record, from, UNSUBSCRIBE, hash);
        const instruction = moves || isLeftJoin ? SUBSCRIBE_AND_RESPOND : SUBSCRIBE_AND_RESPOND_IF_FOUND;
        this.#send(state, record, to, instruction, hash);
      },
    };
  }

  /** Joins each response with the current left row. */
  resolver(context: ProcessorContext): Processor {
    const { isLeftJoin, joiner, rows } = this.#options;
    const getLeft = rows.open(context);
    const state = this.#stateOf(context);
    return {
      process: (record) => {
        const { key, timestamp, headers } = record;
        const { hash, rightValue } = record.value as SubscriptionResponse;
        const leftValue = getLeft(key)?.value ?? null;
        const current = this.#hash(leftValue);
        if (current === null || hash === null ? current === hash : current.equals(hash)) {
          if (state.repeated.size > 0) state.repeated.delete(this.#id(state, key));
          const exists = leftValue !== null && (rightValue !== null || isLeftJoin);
          const value = exists ? (joiner(leftValue, rightValue, key) ?? null) : null;
          return context.forward({ key, value, timestamp, headers });
        }
        const id = this.#id(state, key);
        // The hash of an unchanged row changes with its schema or serde. Unless the current hash is known to be
        // subscribed, no other response may follow.
        const isReplaced = current === null || state.sent.get(id) === shortHash(current);
        // A response without a right row would have deleted the result, and an inner join gets none for the newer
        // left value. Kafka Streams 3.9 (ResponseJoinProcessorSupplier) keeps the old result.
        const deletes = !isLeftJoin && rightValue === null;
        if (!deletes && (isReplaced || state.repeated.has(id))) return context.drop(record, 'staleResponse');
        const to = this.#foreignKey(key, leftValue);
        if (to === null && !isLeftJoin)
          return deletes
            ? context.forward({ key, value: null, timestamp, headers })
            : context.drop(record, 'staleResponse');
        if (state.repeated.has(id)) return;
        state.repeated.add(id);
        this.#send(state, record, to, SUBSCRIBE_AND_RESPOND, current);
      },
    };
  }

  #send(
    state: TaskState,
    { key, timestamp, headers }: StreamRecord,
    foreignKey: unknown,
    instruction: number,
    hash: Buffer | null,
  ): void {
    const { sender, sent } = state;
    assert(sender !== undefined, 'the sender runs in the same task');
    const leftKey = this.#serializeKey(state, key);
    if (sent.size >= MAX_SENT_HASHES) sent.clear();
    if (hash !== null) sent.set(leftKey.toString('latin1'), shortHash(hash));
    const value = { instruction, hash, leftKey, leftPartition: sender.partition };
    sender.forward({ key: foreignKey, value, timestamp, headers });
  }

  #stateOf(context: ProcessorContext): TaskState {
    const [spec] = this.#options.rows.stores;
    assert(spec !== undefined, 'lookups in a table use a store');
    const store = context.store(spec) as object;
    const { key, topic, responses } = this.#options;
    const leftKeyContext = keyContext(context.applicationId, key, topic, responses);
    const state = this.#tasks.get(store) ?? { repeated: new Set(), sent: new Map(), leftKeyContext };
    this.#tasks.set(store, state);
    return state;
  }

  #foreignKey(key: unknown, value: unknown): unknown {
    return value === null ? null : (this.#options.foreignKey(key, value) ?? null);
  }

  #isSameForeignKey(a: unknown, b: unknown): boolean {
    const serde = this.#options.foreignKeySerde;
    return Buffer.compare(serde.serialize(a, this.#keyContext), serde.serialize(b, this.#keyContext)) === 0;
  }

  #hash(value: unknown): Buffer | null {
    return value === null ? null : valueHash(this.#options.value.serialize(value, this.#valueContext));
  }

  #serializeKey(state: TaskState, key: unknown): Buffer {
    return Buffer.from(this.#options.key.serialize(key, state.leftKeyContext));
  }

  #id(state: TaskState, key: unknown): string {
    return this.#serializeKey(state, key).toString('latin1');
  }
}
