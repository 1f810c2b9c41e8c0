/** The settings that KRaft takes from the controller's file, and ZooKeeper mode from each broker's. */
import { listOf } from '../../kafka/config/listeners.ts';
import type { Config } from '../model/cluster-state.ts';
import { type Finding, note, warning } from '../model/finding.ts';

/** A broker that sets these uses its own values for the topics that it creates automatically. */
const TOPIC_CREATION_KEYS = ['default.replication.factor', 'num.partitions'];

/** What `ControllerServer` and `ControllerApis` (4.3) read, of the keys that both modes have. */
export const CONTROLLER_KEYS: readonly string[] = [
  ...TOPIC_CREATION_KEYS,
  'alter.config.policy.class.name',
  'auto.leader.rebalance.enable',
  'controller.quota.window.num',
  'controller.quota.window.size.seconds',
  'create.topic.policy.class.name',
  'delegation.token.expiry.check.interval.ms',
  'delegation.token.expiry.time.ms',
  'delegation.token.max.lifetime.ms',
  'delegation.token.secret.key',
  'delete.topic.enable',
  'leader.imbalance.check.interval.seconds',
  'unclean.leader.election.enable',
];

/** Controllers authorize the requests that change metadata, and brokers all others. */
const AUTHORIZER_KEYS = ['authorizer.class.name', 'super.users', 'allow.everyone.if.no.acl.found'];

/** A file of ZooKeeper mode has no roles, and its broker has both. */
export function hasRole(file: Config, role: 'broker' | 'controller'): boolean {
  return listOf(file.get('process.roles') ?? role).includes(role);
}

function controllersOf(nodes: ReadonlyMap<number, Config>): [number, Config][] {
  return [...nodes].filter(([, file]) => hasRole(file, 'controller'));
}

/** What the first controller's file sets, or undefined if no node is a controller. */
export function controllerSettings(nodes: ReadonlyMap<number, Config>): Config | undefined {
  const file = controllersOf(nodes)[0]?.[1];
  return file && new Map([...file].filter(([key]) => [...CONTROLLER_KEYS, ...AUTHORIZER_KEYS].includes(key)));
}

/** Reports the controllers whose settings do not reach the brokers, which get `used`. */
export function checkControllers(nodes: ReadonlyMap<number, Config>, used: Config | undefined): Finding[] {
  const findings: Finding[] = [];
  const remedy = 'Set the values that you want in the new file of every broker';
  if (used === undefined) {
    const message = `no --config was given, so their settings are not carried over: ${CONTROLLER_KEYS.join(', ')}`;
    return [warning('controllers', message, remedy)];
  }
  for (const [id, file] of controllersOf(nodes)) {
    const keys = [...CONTROLLER_KEYS, ...AUTHORIZER_KEYS].filter((key) => file.get(key) !== used.get(key));
    if (keys.length > 0)
      findings.push(
        warning(`controller ${id}`, `differs from another controller in ${keys.join(', ')}`, remedy),
      );
  }
  return findings;
}

/** Writes the controllers' settings into the new file of a node that was only a broker. */
export function inheritFromControllers(id: number, file: Map<string, string>, settings: Config): Finding[] {
  const subject = `broker ${id}`;
  const taken = [...settings].filter(
    ([key, value]) =>
      CONTROLLER_KEYS.includes(key) &&
      value !== file.get(key) &&
      !(TOPIC_CREATION_KEYS.includes(key) && file.has(key)),
  );
  for (const [key, value] of taken) file.set(key, value);
  const findings = taken.map(([key]) => note(subject, `${key} is taken from the controller's file`));
  // The name of the authorizer changes with the mode.
  const differing = AUTHORIZER_KEYS.filter((key) =>
    key === 'authorizer.class.name'
      ? !settings.get(key) !== !file.get(key)
      : settings.get(key) !== file.get(key),
  );
  if (differing.length === 0) return findings;
  const message = `differs from the controllers in ${differing.join(', ')}, and its values will also decide who may change topics, configs and ACLs`;
  return [...findings, warning(subject, message, 'Check these settings in the new file')];
}
