import { ConfigError } from '../../base/config-keys/config-error.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import type { Log } from '../../env/log.ts';
import { type BrokerConfig, withDynamicConfig } from '../config/broker-config.ts';
import {
  isSecured,
  rejectUndecodableSecuritySettings,
  rejectUnsupportedSecuritySettings,
} from '../config/unsupported-security-settings.ts';

type Settings = ReadonlyMap<string, string>;

/** What a znode below `/config/brokers` says, or why nobody can tell. */
export type StoredSettings = Settings | MalformedError;

/** In place of settings that nobody has been able to read: what they were to keep is not removed by a default. */
const KEEP_RECORDS: Settings = new Map([
  ['log.retention.ms', '-1'],
  ['log.retention.bytes', '-1'],
]);
const ZNODE_REMEDY = "write the znode anew with zookeeper-shell, or delete it to go by the broker's file";

/** Does what a change of the broker's configuration asks for. */
export type ConfigChangeListener = (config: BrokerConfig, before: BrokerConfig) => void | Promise<void>;

/**
 * The broker's configuration as it is now, and who has to know when it changes (`DynamicBrokerConfig`, 3.9). What is
 * damaged, contradicts itself, or asks for what a broker cannot do, is logged, and what was before holds. A secured broker
 * does not start with it: before there is only its file, with the passwords and authorities that may have been replaced
 * since. Apache's `ConfigEntityZNode` (3.9) takes what is no JSON, or has no object `config`, for no settings.
 */
export class DynamicConfig {
  private readonly log: Log;
  private readonly reactions: ConfigChangeListener[] = [];
  private config: BrokerConfig;
  private isStarting = true;
  /** What has been taken over last. */
  private taken = { forAll: KEEP_RECORDS, forThis: KEEP_RECORDS };

  constructor(config: BrokerConfig, log: Log) {
    this.config = config;
    this.log = log;
  }

  get current(): BrokerConfig {
    return this.config;
  }

  /** Reactions run in the order in which they were added, one after the other. */
  react(reaction: ConfigChangeListener): void {
    this.reactions.push(reaction);
  }

  /** Takes over what stands in ZooKeeper for all brokers, and for this one. The first call may reject with a ConfigError. */
  async apply(storedForAll: StoredSettings, storedForThis: StoredSettings): Promise<void> {
    const { config: before, isStarting } = this;
    const forThis = this.readable(storedForThis, this.taken.forThis);
    const forAll = this.readable(storedForAll, this.taken.forAll);
    this.isStarting = false;
    let isSecurityError = false;
    try {
      const { config, warnings } = withDynamicConfig(before, forAll, forThis);
      isSecurityError = true;
      rejectUnsupportedSecuritySettings(config);
      rejectUndecodableSecuritySettings(config, forThis);
      for (const warning of warnings) this.log.warn(warning);
      this.config = config;
      this.taken = { forAll, forThis };
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      // To start without would also drop what else keeps somebody out, such as a dynamic ssl.client.auth.
      if (isStarting && (isSecurityError || isSecured(before))) {
        const remedy = isSecurityError ? '' : `; correct the file, or ${ZNODE_REMEDY}`;
        throw new ConfigError(`in ZooKeeper below /config/brokers: ${error.message}${remedy}`, error.key);
      }
      const instead = isStarting
        ? 'nothing is removed by retention until it is mended'
        : 'what was before holds';
      this.log.error(`dynamic configuration cannot be used; ${instead}`, { reason: error.message });
      if (!isStarting) return;
      this.config = withDynamicConfig(before, KEEP_RECORDS, KEEP_RECORDS).config;
    }
    for (const reaction of this.reactions) await reaction(this.config, before);
  }

  /** What stands there, or in place of a damaged znode `otherwise`. */
  private readable(stored: StoredSettings, otherwise: Settings): Settings {
    if (!(stored instanceof MalformedError)) return stored;
    const reason = stored.message;
    if (this.isStarting && isSecured(this.config)) {
      throw new ConfigError(
        `${reason}, and a secured broker does not start without the settings that stood there: ${ZNODE_REMEDY}`,
      );
    }
    const text =
      otherwise === KEEP_RECORDS
        ? 'the configuration of brokers cannot be read: nothing is removed by retention until it is written anew'
        : 'the configuration of brokers cannot be read: what was before holds, but not beyond a restart';
    this.log.error(text, { reason, remedy: ZNODE_REMEDY });
    return otherwise;
  }
}
