import type { OptionSpecs } from '../jopt/option-spec.ts';

/** The options that the consumer and share consumer performance tests have in common. */
export const consumerPerfOptions = {
  topic: { description: 'Topic to read. Required.', argument: 'topic' },
  'fetch-size': {
    description: 'Size limit for fetches.',
    argument: 'bytes',
    type: 'Integer',
    defaults: ['1048576'],
  },
  'socket-buffer-size': {
    description: 'Sets receive.buffer.bytes.',
    argument: 'bytes',
    type: 'Integer',
    defaults: ['2097152'],
  },
  'print-metrics': { description: "Print the client's metrics after the run." },
  timeout: {
    description: 'Stop after this long without a record.',
    argument: 'ms',
    type: 'Long',
    optionalValue: true,
    defaults: ['10000'],
  },
  'reporting-interval': {
    description: 'Time between rows of --show-detailed-stats.',
    argument: 'ms',
    type: 'Long',
    defaults: ['5000'],
  },
  'date-format': {
    description: 'Java date pattern for printed times.',
    argument: 'pattern',
    defaults: ['yyyy-MM-dd HH:mm:ss:SSS'],
  },
} as const satisfies OptionSpecs;
