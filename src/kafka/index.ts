/** Entry point for embedding a broker: `startBroker(env, loadBrokerConfig(given).config)`. */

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
 * Builds a broker configuration; a later setting of a key overrides an earlier one. Config providers read
 * this process's files and environment. Throws a ConfigError that names the setting and the remedy.
 */
export function loadBrokerConfig(given: readonly GivenProperty[]): LoadedBrokerConfig {
  return load(given, nodeConfigSources);
}
