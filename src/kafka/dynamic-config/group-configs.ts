import { ConfigError } from '../../base/config-keys/config-error.ts';
import type { Log } from '../../env/log.ts';
import type { BrokerConfig } from '../config/broker-config.ts';
import { groupSettings } from '../config/group-config.ts';
import type { GroupSettings } from '../metadata/group-settings.ts';

/** Caches group configs. The broker keys that provide their defaults are static. */
export class GroupConfigs {
  private readonly broker: BrokerConfig;
  private readonly log: Log;
  private readonly defaults: GroupSettings;
  private readonly own = new Map<string, GroupSettings>();

  constructor(broker: BrokerConfig, log: Log) {
    this.broker = broker;
    this.log = log;
    this.defaults = groupSettings(broker, new Map());
  }

  /** Called on every heartbeat and fetch. */
  settingsOf(groupId: string): GroupSettings {
    return this.own.get(groupId) ?? this.defaults;
  }

  /** Groups with overrides. */
  groupIds(): string[] {
    return [...this.own.keys()];
  }

  /** The overrides of a group have changed. */
  set(groupId: string, overrides: ReadonlyMap<string, string>): void {
    try {
      if (overrides.size === 0) this.own.delete(groupId);
      else this.own.set(groupId, groupSettings(this.broker, overrides));
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      this.setUnusable(groupId, error.message);
    }
  }

  /** Logs an invalid group config, which was written to ZooKeeper directly. */
  setUnusable(groupId: string, reason: string): void {
    this.log.error(
      'the configuration of a group cannot be used: the previous configuration stays in effect until it is fixed',
      {
        groupId,
        reason,
      },
    );
  }
}
