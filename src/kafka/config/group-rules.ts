/** Rules across the broker's group keys. */

import type { CheckedValue } from '../../base/config-keys/config-def.ts';
import { assignorNames } from '../coordinator/group/modern/targets.ts';
import { DEFAULT_GROUP_CONFIG } from '../coordinator/group/state/group-config.ts';
import type { BrokerValues } from './broker-defs/index.ts';

type Checked = ReadonlyMap<string, CheckedValue>;

/** A number that groups may set for themselves, and the broker's keys that bound it. */
export interface GroupBounds {
  /** The group config key. The corresponding broker key has the prefix `group.`. */
  readonly name: string;
  readonly minKey: string;
  readonly maxKey: string;
}

function bounds(kind: 'consumer' | 'share', rest: string): GroupBounds {
  return {
    name: `${kind}.${rest}`,
    minKey: `group.${kind}.min.${rest}`,
    maxKey: `group.${kind}.max.${rest}`,
  };
}

export const groupBounds: readonly GroupBounds[] = [
  bounds('consumer', 'heartbeat.interval.ms'),
  bounds('consumer', 'session.timeout.ms'),
  bounds('share', 'heartbeat.interval.ms'),
  bounds('share', 'session.timeout.ms'),
  bounds('share', 'record.lock.duration.ms'),
  bounds('share', 'delivery.count.limit'),
  bounds('share', 'partition.max.record.locks'),
];

/** The group types whose membership is managed by heartbeats alone. */
export const heartbeatKinds = ['consumer', 'share'] as const;

const ASSIGNORS = DEFAULT_GROUP_CONFIG.assignors;

/** Whether group configs are supported; classic groups have none. */
export function hasGroupConfigs({ groupCoordinatorRebalanceProtocols: served }: BrokerValues): boolean {
  return heartbeatKinds.some((kind) => served.includes(kind));
}

/**
 * Describes the settings that Apache's `GroupCoordinatorConfig` and `ShareGroupConfig` reject. A broker can
 * run with them, so they are errors only under `streamkeeper.kafka.version=4.3`.
 */
export function groupConflicts(config: BrokerValues, checked: Checked): string[] {
  const warnings = groupBounds.flatMap((bounded) => outOfBounds(bounded, checked) ?? []);
  if (!config.groupCoordinatorRebalanceProtocols.includes('classic'))
    warnings.push(
      'group.coordinator.rebalance.protocols should include classic: that protocol is always enabled',
    );
  for (const kind of heartbeatKinds) {
    const [session, heartbeat] = [`group.${kind}.session.timeout.ms`, `group.${kind}.heartbeat.interval.ms`];
    if (numberAt(checked, session) > numberAt(checked, heartbeat)) continue;
    warnings.push(
      `${session} should be greater than ${heartbeat}: members are removed between their heartbeats`,
    );
  }
  return warnings;
}

export function groupWarnings(config: BrokerValues, checked: Checked): string[] {
  const warnings = groupConflicts(config, checked);
  const named = checked.get('group.consumer.assignors')?.value;
  for (const name of Array.isArray(named) ? named : []) {
    if (isAssignor(name)) continue;
    warnings.push(
      `group.consumer.assignors: ${name} is ignored because Java classes cannot be loaded: the available assignors are ${ASSIGNORS.join(' and ')}`,
    );
  }
  return warnings;
}

/** Filters the named assignors to the supported ones, or returns all supported ones if none is left. */
export function servedAssignors(named: readonly string[]): readonly string[] {
  const known = named.filter(isAssignor);
  return Object.freeze(known.length > 0 ? known : [...ASSIGNORS]);
}

/** Accepts the short name or Apache's class name. */
function isAssignor(name: string): boolean {
  return assignorNames([name]).length > 0;
}

export function numberAt(checked: Checked, key: string): number {
  return Number(checked.get(key)?.value);
}

function outOfBounds({ name, minKey, maxKey }: GroupBounds, checked: Checked): string | undefined {
  const key = `group.${name}`;
  const value = numberAt(checked, key);
  const broken = (relation: string, limit: string) =>
    `${key} (${value}) must be ${relation} than or equal to ${limit} (${numberAt(checked, limit)})`;
  if (value < numberAt(checked, minKey)) return broken('greater', minKey);
  return value > numberAt(checked, maxKey) ? broken('less', maxKey) : undefined;
}
