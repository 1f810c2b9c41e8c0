import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-delegation-tokens.sh 3.9.2. */
export const kafkaDelegationTokensOptions = {
  'bootstrap-server': { description: 'Brokers to connect to.', argument: 'host:port,...' },
  'command-config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
  },
  create: { description: 'Issue a token. Needs --max-life-time-period.' },
  renew: { description: 'Extend a token. Needs --hmac and --renew-time-period.' },
  expire: { description: 'Set when a token ends. Needs --hmac and --expiry-time-period.' },
  describe: { description: 'Show the tokens that you may see.' },
  'owner-principal': {
    description: 'Owner of the tokens to create or show, such as User:alice.',
    argument: 'principal',
    optionalValue: true,
  },
  'renewer-principal': {
    description: 'Who else may renew the token. Repeatable.',
    argument: 'principal',
    optionalValue: true,
  },
  'max-life-time-period': {
    description: "Lifetime including renewals, or -1 for the broker's limit.",
    argument: 'ms',
    type: 'Long',
    optionalValue: true,
  },
  'renew-time-period': {
    description: "Validity from now, or -1 for the broker's default.",
    argument: 'ms',
    type: 'Long',
    optionalValue: true,
  },
  'expiry-time-period': {
    description: 'Validity from now, or -1 to end the token now.',
    argument: 'ms',
    type: 'Long',
    optionalValue: true,
  },
  hmac: { description: "The token's HMAC, as printed by --create.", argument: 'base64', optionalValue: true },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type DelegationTokensOptions = OptionSet<keyof typeof kafkaDelegationTokensOptions>;
