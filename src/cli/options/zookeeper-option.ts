import type { OptionSpecs } from '../jopt/option-spec.ts';

/** The `--zookeeper` option that tools used before about 2.2, and that tutorials still use. */
export const zookeeperOption = {
  zookeeper: {
    description: 'The ensemble that the brokers are registered at.',
    argument: 'urls',
    hidden: true,
  },
} as const satisfies OptionSpecs;
