import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-delegation-tokens.sh 3.9.2, with the same help text. */
export const kafkaDelegationTokensOptions = {
  'bootstrap-server': { description: 'REQUIRED: server(s) to use for bootstrapping.', argument: '' },
  'command-config': {
    description:
      'REQUIRED: A property file containing configs to be passed to Admin Client. Token management operations are allowed in secure mode only. This config file is used to pass security related configs.',
    argument: '',
  },
  create: {
    description: 'Create a new delegation token. Use --renewer-principal option to pass renewer principals.',
  },
  renew: { description: 'Renew delegation token. Use --renew-time-period option to set renew time period.' },
  expire: { description: 'Expire delegation token. Use --expiry-time-period option to expire the token.' },
  describe: {
    description:
      'Describe delegation tokens for the given principals. Use --owner-principal to pass owner/renewer principals. If --owner-principal option is not supplied, all the user-owned tokens and tokens where the user has Describe permissions will be returned.',
  },
  'owner-principal': {
    description: 'owner is a Kafka principal. They should be in principalType:name format.',
    argument: '',
    optionalValue: true,
  },
  'renewer-principal': {
    description: 'renewer is a Kafka principal. They should be in principalType:name format.',
    argument: '',
    optionalValue: true,
  },
  'max-life-time-period': {
    description:
      'Max life period for the token in milliseconds. If the value is -1, then token max life time will default to the server side config value of (delegation.token.max.lifetime.ms).',
    type: 'Long',
    optionalValue: true,
  },
  'renew-time-period': {
    description:
      'Renew time period in milliseconds. If the value is -1, then the renew time period will default to the server side config value of (delegation.token.expiry.time.ms).',
    type: 'Long',
    optionalValue: true,
  },
  'expiry-time-period': {
    description:
      'Expiry time period in milliseconds. If the value is -1, then the token will get invalidated immediately.',
    type: 'Long',
    optionalValue: true,
  },
  hmac: { description: 'HMAC of the delegation token', argument: '', optionalValue: true },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type DelegationTokensOptions = OptionSet<keyof typeof kafkaDelegationTokensOptions>;
