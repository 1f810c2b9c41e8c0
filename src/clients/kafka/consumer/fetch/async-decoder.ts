import type { ConsumerContext } from '../state/consumer-ports.ts';
import type { ConsumerRecord } from '../state/consumer-record.ts';
import { Parsing } from './parsing.ts';
import { type FetchedRecords, type RawRecord, RecordDecoder } from './record-decoder.ts';
import { type RecordRules, recordOf } from './record-factory.ts';

/**
 * A {@link RecordDecoder} for asynchronous deserializers. It deserializes up to `maxPollRecords` records
 * ahead. `nextOffset` advances only past returned or skipped records, so read-ahead never affects positions
 * or commits.
 */
export class AsyncDecoder<K, V> {
  nextOffset: number;
  /** The leader epoch of the last returned or skipped record; initially -1. */
  leaderEpoch = -1;
  /**
   * The last {@link next} returned nothing because a deserializer is pending. Readers are woken when it
   * finishes.
   */
  isWaiting = false;
  private readonly context: ConsumerContext;
  private readonly rules: RecordRules<K, V>;
  private readonly decoder: RecordDecoder<RawRecord>;
  /** The records read ahead, from index `at`, each with the offset that follows it. */
  private ahead: { readonly raw: RawRecord; readonly nextOffset: number }[] = [];
  private at = 0;
  private parsing: Parsing<K, V> | undefined;

  constructor(source: FetchedRecords, context: ConsumerContext, rules: RecordRules<K, V>) {
    this.context = context;
    this.rules = rules;
    this.decoder = new RecordDecoder(source, (raw) => ({ ...raw }));
    this.nextOffset = source.fromOffset;
  }

  /**
   * Returns the next record, or undefined at the end or while {@link isWaiting}. After an error, the next
   * call tries the same record again.
   */
  next(): ConsumerRecord<K, V> | undefined {
    this.isWaiting = false;
    for (;;) {
      if (this.at === this.ahead.length) this.readAhead();
      const entry = this.ahead[this.at];
      if (entry === undefined) return undefined;
      const parsing = this.parsing ?? this.parse();
      const parse = parsing.parses[this.at];
      if (parse === undefined || parse.part !== undefined) {
        this.isWaiting = !parsing.isLate;
        if (parse === undefined || this.isWaiting) return undefined;
        this.keep(this.ahead.slice(this.at));
        throw parsing.timeoutError(parse);
      }
      const record = recordOf(entry.raw, parse.key, parse.value, parse.unparsed, this.rules.onUnparsable);
      this.at++;
      this.nextOffset = entry.nextOffset;
      this.leaderEpoch = entry.raw.leaderEpoch;
      if (record !== undefined) return record;
    }
  }

  /** The raw form of the last returned record. */
  get lastRaw(): RawRecord {
    return this.ahead[this.at - 1]?.raw ?? this.decoder.lastRaw;
  }

  /** Discards the remaining records. */
  stop(): void {
    this.parsing?.stop();
  }

  private parse(): Parsing<K, V> {
    const { cluster, wake } = this.context;
    const raws = this.ahead.map(({ raw }) => raw);
    this.parsing = new Parsing(cluster, this.rules, raws, wake);
    return this.parsing;
  }

  private keep(ahead: typeof this.ahead): void {
    this.ahead = ahead;
    this.at = 0;
    this.parsing = undefined;
  }

  private readAhead(): void {
    const { decoder } = this;
    this.keep([]);
    try {
      while (this.ahead.length < this.context.settings.maxPollRecords) {
        const raw = decoder.next();
        if (raw === undefined) break;
        this.ahead.push({ raw, nextOffset: decoder.nextOffset });
      }
    } catch (error) {
      // Return the records before the corrupt one first; the next call hits the error again.
      if (this.ahead.length === 0) throw error;
    } finally {
      if (this.ahead.length === 0) this.nextOffset = decoder.nextOffset;
    }
  }
}
