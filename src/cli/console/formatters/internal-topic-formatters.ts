import { MalformedError } from '../../../base/malformed-error.ts';
import { type Message, messageJsonText } from '../../../wire/kafka/schema/index.ts';
import {
  GroupMetadataKey,
  GroupMetadataValue,
  OffsetCommitKey,
  OffsetCommitValue,
} from '../../../wire/kafka/stored/offsets.ts';
import { TransactionLogKey, TransactionLogValue } from '../../../wire/kafka/stored/transactions.ts';
import { JavaError } from '../../java/java-error.ts';
import type { MessageFormatter, PrintableRecord } from './message-formatter.ts';
import type { OutputBuffer } from './output-buffer.ts';

/** How a formatter handles each record type. A key starts with its type. */
interface JsonFormat {
  /** The key schemas of the printed records, by type. */
  readonly keys: ReadonlyMap<number, Message>;
  /** Types that are silently skipped. Other types are printed as unknown. */
  readonly silent: ReadonlySet<number>;
  readonly value: Message;
}

/** `OffsetsMessageFormatter`: committed offsets. */
export const OFFSETS_FORMAT: JsonFormat = {
  keys: new Map<number, Message>([
    [0, OffsetCommitKey],
    [1, OffsetCommitKey],
  ]),
  silent: new Set([2]),
  value: OffsetCommitValue,
};

/** `GroupMetadataMessageFormatter`: classic groups and their members. */
export const GROUP_METADATA_FORMAT: JsonFormat = {
  keys: new Map<number, Message>([[2, GroupMetadataKey]]),
  silent: new Set([0, 1]),
  value: GroupMetadataValue,
};

/** `TransactionLogMessageFormatter`. */
export const TRANSACTION_LOG_FORMAT: JsonFormat = {
  keys: new Map<number, Message>([[0, TransactionLogKey]]),
  silent: new Set(),
  value: TransactionLogValue,
};

/** Prints internal topic records as JSON with no newlines between them, like `ApiMessageFormatter` in 3.9. */
export class InternalTopicFormatter implements MessageFormatter {
  private readonly format: JsonFormat;

  constructor(format: JsonFormat) {
    this.format = format;
  }

  write({ key, value }: PrintableRecord, output: OutputBuffer): void {
    const keyText = key === null ? 'null' : this.keyText(key);
    if (keyText === undefined) return;
    const valueText = value === null ? 'null' : this.valueText(value);
    output.text(`{"key":${keyText},"value":${valueText}}`);
  }

  /** Returns undefined for a record that this formatter skips. */
  private keyText(key: Buffer): string | undefined {
    const version = versionOf(key);
    if (this.format.silent.has(version)) return undefined;
    const message = this.format.keys.get(version);
    // 3.9 calls the record type the key's version. Each type has only one schema version.
    const data = message === undefined ? '"unknown"' : dataText(message, 0, key);
    return `{"version":${version},"data":${data}}`;
  }

  private valueText(value: Buffer): string {
    const version = versionOf(value);
    const { min, max } = this.format.value.versions;
    const isKnown = version >= min && version <= max;
    const data = isKnown ? dataText(this.format.value, version, value) : '"unknown"';
    return `{"version":${version},"data":${data}}`;
  }
}

function versionOf(bytes: Buffer): number {
  if (bytes.length >= 2) return bytes.readInt16BE();
  throw new JavaError('java.nio.BufferUnderflowException', null);
}

function dataText(message: Message, version: number, bytes: Buffer): string {
  try {
    return messageJsonText(message, version, message.wideAt(version).decode(bytes.subarray(2)));
  } catch (error) {
    if (error instanceof MalformedError) throw new JavaError('java.lang.RuntimeException', error.message);
    throw error;
  }
}
