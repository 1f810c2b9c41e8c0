import type { OutputBuffer } from './output-buffer.ts';

/** The fields that formatters print, from a consumer without deserializers. */
export interface PrintableRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  /** Set only if `timestamp` has lost precision. */
  readonly exactTimestamp?: bigint;
  readonly timestampType: 'NoTimestampType' | 'CreateTime' | 'LogAppendTime';
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[];
  readonly leaderEpoch: number;
  readonly deliveryCount: number | undefined;
}

/** Prints records (`org.apache.kafka.common.MessageFormatter`). */
export interface MessageFormatter {
  /** Throws {@link JavaError} if the record cannot be formatted. */
  write(record: PrintableRecord, output: OutputBuffer): void;
}

/** Reports a non-fatal formatter error, with its Java exception as the cause. */
export type Complain = (message: string, cause: Error) => void;

/** The properties from `--property` and `--formatter-config`. */
export type FormatterProperties = ReadonlyMap<string, string>;
