import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-broker-api-versions.sh 3.9.2. */
export const kafkaBrokerApiVersionsOptions = {
  'command-config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
  },
  'bootstrap-server': { description: 'Brokers to connect to.', argument: 'host:port,...' },
  ...commonOptions,
} as const satisfies OptionSpecs;
