import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-console-share-consumer.sh 4.3.0. */
export const kafkaConsoleShareConsumerOptions = {
  topic: { description: 'Topic name.', argument: 'topic' },
  'consumer-property': { description: 'Older name of --command-property.', argument: 'name=value' },
  'command-property': {
    description: 'A client setting, which overrides the file. Repeatable.',
    argument: 'name=value',
  },
  'consumer-config': { description: 'Older name of --command-config.', argument: 'file' },
  'command-config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
  },
  formatter: {
    description: 'Class name of a built-in formatter. Custom Java classes cannot be loaded.',
    argument: 'class',
    defaults: ['org.apache.kafka.tools.consumer.DefaultMessageFormatter'],
  },
  property: { description: 'Older name of --formatter-property.', argument: 'name=value' },
  'formatter-property': {
    description:
      'A formatter setting. Repeatable. Set print.key, print.value, print.headers, print.timestamp, print.partition or print.offset to true or false. Change the layout with key.separator, line.separator, headers.separator and null.literal. Decode with key.deserializer, value.deserializer and headers.deserializer.',
    argument: 'name=value',
  },
  'formatter-config': { description: 'Properties file with formatter settings.', argument: 'file' },
  'max-messages': { description: 'Exit after this many records.', argument: 'count', type: 'Integer' },
  'timeout-ms': { description: 'Exit after this long without a record.', argument: 'ms', type: 'Integer' },
  reject: { description: 'Reject each record, so that the group does not get it again.' },
  release: { description: 'Release each record for another delivery.' },
  'reject-message-on-error': { description: 'Reject a record that cannot be formatted, and continue.' },
  'bootstrap-server': { description: 'Brokers to connect to.', argument: 'host:port,...' },
  'key-deserializer': { description: 'Built-in deserializer that decodes keys.', argument: 'class' },
  'value-deserializer': { description: 'Built-in deserializer that decodes values.', argument: 'class' },
  group: { description: 'Group id.', argument: 'id' },
  'enable-systest-events': { description: 'Print shutdown_complete on exit, for test scripts.' },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type ConsoleShareConsumerOptions = OptionSet<keyof typeof kafkaConsoleShareConsumerOptions>;
