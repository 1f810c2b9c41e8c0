import type { ConsumerContext } from '../state/consumer-ports.ts';
import type { ConsumerRecord } from '../state/consumer-record.ts';
import { Parsing } from './parsing.ts';
import { type FetchedRecords, type RawRecord, RecordDecoder } from './record-decoder.ts';
import { type RecordRules, recordOf } from './record-factory.ts';

/**
 * A {@link RecordDecoder} for deserializers that take their time. Up to `maxPollRecords` records are deserialized
 * ahead, but `nextOffset` moves only with those that are given or passed over: positions and commits know nothing of the rest.
 */
export class AsyncDecoder<K, V> {
  nextOffset: number;
  /** Of the last record that was given or passed over; -1 before. */
  leaderEpoch = -1;
  /** The last call of {@link next} gave nothing for want of a deserializer's answer; readers are woken when it comes. */
  isWaiting = false;
  private readonly context: ConsumerContext;
  private readonly rules: RecordRules<K, V>;
  private readonly decoder: RecordDecoder<RawRecord>;
  /** Those that were read ahead, from `at` on, each with where to go on behind it. */
  private ahead: { readonly raw: RawRecord; readonly nextOffset: number }[] = [];
  private at = 0;
  private parsing: Parsing<K, V> | undefined;

  constructor(source: FetchedRecords, context: ConsumerContext, rules: RecordRules<K, V>) {
    this.context = context;
    this.rules = rules;
    this.decoder = new RecordDecoder(source, (raw) => ({ ...raw }));
    this.nextOffset = source.fromOffset;
  }

  /** The next record; undefined at the end, and while it {@link isWaiting}. What is thrown is met, or tried, again. */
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

  /** Of the record that was given last. */
  get lastRaw(): RawRecord {
    return this.ahead[this.at - 1]?.raw ?? this.decoder.lastRaw;
  }

  /** The rest is not wanted. */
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
      // Those before the damage go first; it is met again.
      if (this.ahead.length === 0) throw error;
    } finally {
      if (this.ahead.length === 0) this.nextOffset = decoder.nextOffset;
    }
  }
}
