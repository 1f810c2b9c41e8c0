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

/** The contents of a znode under `/config/brokers`, or its parse error. */
export type StoredSettings = Settings | MalformedError;

/**
 * Fallback for settings that have never been readable. It disables retention, so that a default deletes no
 * records.
 */
const KEEP_RECORDS: Settings = new Map([
  ['log.retention.ms', '-1'],
  ['log.retention.bytes', '-1'],
]);
const ZNODE_REMEDY =
  "rewrite the znode with zookeeper-shell, or delete it to use the broker's properties file";

/** Applies a change of the broker's configuration. */
export type ConfigChangeListener = (config: BrokerConfig, before: BrokerConfig) => void | Promise<void>;

/**
 * Holds the broker's current configuration and notifies listeners of changes (`DynamicBrokerConfig`, 3.9).
 * Corrupt, conflicting or unsupported settings are logged, and the previous ones stay in effect. A secured
 * broker refuses to start with them, because its file may have passwords and CAs that were since replaced.
 * Apache's `ConfigEntityZNode` (3.9) treats invalid JSON, or a missing `config` object, as empty.
 */
export class DynamicConfig {
  private readonly log: Log;
  private readonly reactions: ConfigChangeListener[] = [];
  private config: BrokerConfig;
  private isStarting = true;
  /** The settings that were last applied. */
  private taken = { forAll: KEEP_RECORDS, forThis: KEEP_RECORDS };

  constructor(config: BrokerConfig, log: Log) {
    this.config = config;
    this.log = log;
  }

  get current(): BrokerConfig {
    return this.config;
  }

  /** Adds a listener. Listeners run sequentially, in the order added. */
  react(reaction: ConfigChangeListener): void {
    this.reactions.push(reaction);
  }

  /**
   * Applies the cluster-wide and per-broker settings from ZooKeeper. The first call may reject with a
   * ConfigError.
   */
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
      // Starting without these settings could drop access restrictions, such as a dynamic ssl.client.auth.
      if (isStarting && (isSecurityError || isSecured(before))) {
        const remedy = isSecurityError ? '' : `; correct the file, or ${ZNODE_REMEDY}`;
        throw new ConfigError(`in ZooKeeper below /config/brokers: ${error.message}${remedy}`, error.key);
      }
      const instead = isStarting
        ? 'retention is suspended until it is fixed'
        : 'the previous configuration stays in effect';
      this.log.error(`dynamic configuration cannot be used; ${instead}`, { reason: error.message });
      if (!isStarting) return;
      this.config = withDynamicConfig(before, KEEP_RECORDS, KEEP_RECORDS).config;
    }
    for (const reaction of this.reactions) await reaction(this.config, before);
  }

  /** Returns the stored settings, or `otherwise` if the znode is corrupt. */
  private readable(stored: StoredSettings, otherwise: Settings): Settings {
    if (!(stored instanceof MalformedError)) return stored;
    const reason = stored.message;
    if (this.isStarting && isSecured(this.config)) {
      throw new ConfigError(
        `${reason}, and a secured broker does not start without the settings stored there: ${ZNODE_REMEDY}`,
      );
    }
    const text =
      otherwise === KEEP_RECORDS
        ? 'the dynamic broker configuration cannot be read: retention is suspended until it is rewritten'
        : 'the dynamic broker configuration cannot be read: the previous configuration stays in effect until a restart';
    this.log.error(text, { reason, remedy: ZNODE_REMEDY });
    return otherwise;
  }
}
