import { ConfigError } from '../../base/config-keys/config-error.ts';
import type { Log } from '../../env/log.ts';
import type { BrokerConfig } from '../config/broker-config.ts';
import { groupSettings } from '../config/group-config.ts';
import type { GroupSettings } from '../metadata/group-settings.ts';

/** The configuration of groups, as this broker knows it now. The broker's keys behind it do not change while it runs. */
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

  /** Asked at every heartbeat and fetch. */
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

  /** What stands there for a group was written past the brokers, and makes no sense. */
  setUnusable(groupId: string, reason: string): void {
    this.log.error('the configuration of a group cannot be used: what was before holds until it is mended', {
      groupId,
      reason,
    });
  }
}
