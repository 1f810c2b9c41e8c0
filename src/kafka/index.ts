/** Brokers for embedding: `startBroker(env, loadBrokerConfig(given).config)`. */

import { nodeConfigSources } from '../env/node/node-config-sources.ts';
import {
  type GivenProperty,
  type LoadedBrokerConfig,
  loadBrokerConfig as load,
} from './config/broker-config.ts';

export { ConfigError } from '../base/config-keys/config-error.ts';
export {
  type BrokerConfig,
  type GivenProperty,
  type LoadedBrokerConfig,
  readServerProperties,
} from './config/broker-config.ts';
export { type Broker, type BrokerOptions, startBroker } from './server/broker.ts';

/**
 * Makes the configuration of a broker; a later setting of a key replaces an earlier one. Config providers read the files and
 * the environment of this process. Throws ConfigError that names the setting and the remedy.
 */
export function loadBrokerConfig(given: readonly GivenProperty[]): LoadedBrokerConfig {
  return load(given, nodeConfigSources);
}
