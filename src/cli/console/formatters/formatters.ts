import { OffsetCommitKey, OffsetCommitValue } from '../../../wire/kafka/stored/offsets.ts';
import { JavaError } from '../../java/java-error.ts';
import { DefaultFormatter } from './default-formatter.ts';
import {
  GROUP_METADATA_FORMAT,
  InternalTopicFormatter,
  OFFSETS_FORMAT,
  TRANSACTION_LOG_FORMAT,
} from './internal-topic-formatters.ts';
import type {
  Complain,
  FormatterProperties,
  MessageFormatter,
  PrintableRecord,
} from './message-formatter.ts';
import type { OutputBuffer } from './output-buffer.ts';

/** Prints committed offsets like `kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter`. */
class OldOffsetsFormatter implements MessageFormatter {
  write({ key, value }: PrintableRecord, output: OutputBuffer): void {
    if (key === null || key.length < 2 || key.readInt16BE() > 1) return;
    const { group, topic, partition } = OffsetCommitKey.at(0).decode(key.subarray(2));
    output.text(`[${group},${topic},${partition}]::${value === null ? 'NULL' : offsetText(value)}\n`);
  }
}

function offsetText(value: Buffer): string {
  const decoded = OffsetCommitValue.at(value.readInt16BE()).decode(value.subarray(2));
  const { offset, leaderEpoch, metadata, commitTimestamp, expireTimestamp } = decoded;
  const epoch = leaderEpoch < 0 ? 'Optional.empty' : `Optional[${leaderEpoch}]`;
  const expiry = expireTimestamp < 0 ? 'None' : `Some(${expireTimestamp})`;
  return `OffsetAndMetadata(offset=${offset}, leaderEpoch=${epoch}, metadata=${metadata}, commitTimestamp=${commitTimestamp}, expireTimestamp=${expiry})`;
}

const PACKAGE = 'org.apache.kafka.tools.consumer.';
const OLD_OFFSETS = 'kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter';

export const DEFAULT_FORMATTER = `${PACKAGE}DefaultMessageFormatter`;

/** Class names from before 3.9, and their replacements. */
const DEPRECATED: Readonly<Record<string, string>> = {
  'kafka.tools.DefaultMessageFormatter': DEFAULT_FORMATTER,
  'kafka.tools.LoggingMessageFormatter': `${PACKAGE}LoggingMessageFormatter`,
  'kafka.tools.NoOpMessageFormatter': `${PACKAGE}NoOpMessageFormatter`,
  'kafka.coordinator.transaction.TransactionLog$TransactionLogMessageFormatter': `${PACKAGE}TransactionLogMessageFormatter`,
  [OLD_OFFSETS]: `${PACKAGE}OffsetsMessageFormatter`,
  'kafka.coordinator.group.GroupMetadataManager$GroupMetadataMessageFormatter': `${PACKAGE}GroupMetadataMessageFormatter`,
};

/**
 * Creates the formatter for a Java class name. Deprecated names are reported to `warn`. Throws
 * {@link JavaError} (`ClassNotFoundException`) for an unknown class.
 */
export function createFormatter(
  className: string,
  properties: FormatterProperties,
  { warn, complain }: { readonly warn: (text: string) => void; readonly complain: Complain },
): MessageFormatter {
  const deprecated = Object.hasOwn(DEPRECATED, className) ? DEPRECATED[className] : undefined;
  if (deprecated !== undefined) {
    const going = `${className} is a deprecated name.`;
    warn(`WARNING: ${going} Please use ${deprecated} instead`);
  }
  if (className === OLD_OFFSETS) return new OldOffsetsFormatter();
  switch (deprecated ?? className) {
    case DEFAULT_FORMATTER:
    // The logging formatter's extra output is at a log level that the tools do not show.
    case `${PACKAGE}LoggingMessageFormatter`:
      return new DefaultFormatter(properties, complain);
    case `${PACKAGE}NoOpMessageFormatter`:
      // Prints nothing. Records are still counted.
      return { write: () => undefined };
    case `${PACKAGE}OffsetsMessageFormatter`:
      return new InternalTopicFormatter(OFFSETS_FORMAT);
    case `${PACKAGE}GroupMetadataMessageFormatter`:
      return new InternalTopicFormatter(GROUP_METADATA_FORMAT);
    case `${PACKAGE}TransactionLogMessageFormatter`:
      return new InternalTopicFormatter(TRANSACTION_LOG_FORMAT);
    default:
      throw new JavaError('java.lang.ClassNotFoundException', className);
  }
}
