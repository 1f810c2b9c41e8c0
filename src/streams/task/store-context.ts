import { type Header, NO_HEADERS } from '../core/record.ts';
import { changelogTopic, type StoreContext, type StoreSpec } from '../core/store.ts';
import { RECORD_OVERHEAD } from './dead-letters.ts';
import type { TaskStore } from './options.ts';
import type { Scope } from './scope.ts';
import { undoableBytes } from './undoable-bytes.ts';
import type { Watermark } from './watermark.ts';

/** Makes the stores of a join keep the matches of all records that are not late. */
class ConfirmedWatermark {
  private readonly watermark: Watermark;

  constructor(watermark: Watermark) {
    this.watermark = watermark;
  }

  get time(): number {
    return Math.min(this.watermark.time, this.watermark.confirmed);
  }
}

/** A class, because V8 keeps an object literal with getters as a dictionary, and every put reads several fields. */
class TaskStoreContext implements StoreContext {
  readonly bytes: StoreContext['bytes'];
  readonly topic: string;
  readonly cacheEntries: number;
  readonly cacheAccount: StoreContext['cacheAccount'];
  readonly undo: StoreContext['undo'];
  readonly watermark: StoreContext['watermark'];
  readonly checkSize: StoreContext['checkSize'];
  readonly skipUnreadable: StoreContext['skipUnreadable'];
  readonly warn: StoreContext['warn'];
  readonly isLogged: boolean;
  readonly cached = { lowestTimestamp: Infinity };
  private readonly scope: Scope;

  constructor(scope: Scope, spec: StoreSpec) {
    const { options, undo } = scope;
    this.scope = scope;
    this.bytes = undoableBytes(options.openBytes(spec), scope);
    this.topic = changelogTopic(options.applicationId, spec.name);
    this.cacheEntries = options.cacheEntries;
    this.cacheAccount = options.cacheAccount;
    this.undo = undo;
    this.watermark = spec.kind === 'join' ? new ConfirmedWatermark(scope.watermark) : scope.watermark;
    this.warn = (text, fields) => options.warn?.(text, fields);
    this.isLogged = spec.changelogConfigs !== undefined;
    if (undo === undefined) return;
    if (this.isLogged)
      this.checkSize = (bytes) => scope.check(this.topic, RECORD_OVERHEAD + bytes, true, this.timestamp);
    this.skipUnreadable = (update, error) => {
      const own = scope.record;
      scope.record = update;
      scope.handle('DESERIALIZATION', { name: spec.name, followsInput: false }, error);
      scope.record = own;
    };
  }

  get streamTime(): number {
    return this.scope.streamTime;
  }

  get timestamp(): number {
    return this.scope.record.timestamp;
  }

  get headers(): readonly Header[] {
    return this.scope.record.headers;
  }

  log(key: Buffer, value: Buffer | null, timestamp: number | undefined, headers = NO_HEADERS): void {
    const { scope, topic } = this;
    if (this.isLogged)
      scope.send({ topic, partition: scope.options.partition, key, value, timestamp, headers });
  }
}

export function openStore(scope: Scope, spec: StoreSpec): TaskStore {
  const context = new TaskStoreContext(scope, spec);
  const topic = context.isLogged ? context.topic : undefined;
  return { spec, context, changelogTopic: topic, store: spec.open(context) };
}
