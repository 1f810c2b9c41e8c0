import type { ModelRecord } from '../../log-model.ts';
import type { World } from '../../world.ts';
import { nameOf, type Sent } from './sends.ts';

/** What a program has written in one transaction, and what it has been told about the outcome. */
export class ModelTransaction {
  readonly records: Sent[] = [];
  readonly offsets: ModelOffset[] = [];
  /** Why none of its writes may be committed; undefined while they may. */
  forbidden: string | undefined = 'its commit was not requested';
  commitRequests = 0;
  /** A commit call has succeeded, or one of its writes is committed. */
  isCommitted = false;

  requestCommit(isFenced: boolean): void {
    if (this.commitRequests++ > 0 || this.forbidden === ABORTED) return;
    this.forbidden = isFenced ? 'its producer was fenced before the commit' : undefined;
  }

  aborted(): void {
    this.forbidden = ABORTED;
  }
}

/** Above the end of every log. */
const FIRST_UNIQUE = 10_000;
const ABORTED = 'it was reported as aborted';

interface ModelOffset {
  /** Stored as the offset's metadata. */
  readonly name: string;
  /** Stored as the offset itself by clients that cannot send metadata. */
  readonly unique: number;
  readonly transaction: ModelTransaction;
  isAcknowledged: boolean;
  isCommitted: boolean;
}

/** Checks that transactions are atomic, and that the outcomes which calls report are true. */
export class TransactionModel {
  private readonly world: World;
  private readonly all: ModelTransaction[] = [];
  private readonly byValue = new Map<string, ModelTransaction>();
  private readonly offsets = new Map<string, ModelOffset>();

  constructor(world: World) {
    this.world = world;
    world.logs.recordListeners.push((record) => {
      const transaction = this.byValue.get(record.value ?? '');
      if (record.state === 'committed' && transaction !== undefined)
        this.committed(transaction, nameOf(record));
    });
    world.logs.offsetListeners.push(({ metadata, offset: unique }) => {
      const offset = this.offsets.get(metadata || `o${unique}`);
      if (offset === undefined) return;
      offset.isCommitted = true;
      this.committed(offset.transaction, offset.name);
    });
  }

  get commits(): number {
    return this.all.filter(({ isCommitted }) => isCommitted).length;
  }

  begin(): ModelTransaction {
    const transaction = new ModelTransaction();
    this.all.push(transaction);
    return transaction;
  }

  addRecord(transaction: ModelTransaction, sent: Sent): void {
    transaction.records.push(sent);
    this.byValue.set(sent.value, transaction);
  }

  addOffset(transaction: ModelTransaction): ModelOffset {
    const unique = FIRST_UNIQUE + this.offsets.size;
    const offset = { name: `o${unique}`, unique, transaction, isAcknowledged: false, isCommitted: false };
    transaction.offsets.push(offset);
    this.offsets.set(offset.name, offset);
    return offset;
  }

  /** A write of a committed transaction that is not committed in its log. */
  missing(): string | undefined {
    const { world } = this;
    // A deleted partition gets no marker.
    const isDone = ({ state, log }: ModelRecord): boolean => state === 'committed' || world.log(log) !== log;
    for (const { isCommitted, records, offsets } of this.all) {
      if (!isCommitted) continue;
      const record = records.find(
        ({ metadata, value }) => metadata && !world.logs.withValue(value).some(isDone),
      );
      if (record !== undefined) return `${nameOf(record)} is not committed`;
      const offset = offsets.find((one) => one.isAcknowledged && !one.isCommitted);
      if (offset !== undefined) return `${offset.name} is not committed`;
    }
    return undefined;
  }

  judgeEnd(): void {
    const { world } = this;
    for (const { isCommitted, forbidden, records, offsets } of this.all) {
      const written = records.find(({ metadata }) => metadata !== undefined);
      const name = written === undefined ? offsets.find((one) => one.isAcknowledged)?.name : nameOf(written);
      if (isCommitted && forbidden !== undefined && name !== undefined)
        world.violate('a transaction is atomic', `the transaction of ${name} is committed, but ${forbidden}`);
      for (const sent of isCommitted ? records : []) {
        if (sent.error !== undefined && !sent.isWithdrawn && world.logs.withValue(sent.value).length > 0)
          world.violate(
            'a transaction is atomic',
            `${nameOf(sent)} failed, but was written and its transaction committed`,
          );
      }
    }
  }

  private committed(transaction: ModelTransaction, name: string): void {
    transaction.isCommitted = true;
    if (transaction.forbidden !== undefined)
      this.world.violate('a transaction is atomic', `${name} is committed, but ${transaction.forbidden}`);
  }
}
