import { providedSettings } from '../common/provided-settings.ts';

/** Keys with ports that have to differ between brokers on one machine. */
const PORTS: ReadonlySet<string> = new Set(['listeners', 'advertised.listeners']);
/** Keys with directories that have to. */
const DIRECTORIES: ReadonlySet<string> = new Set(['log.dirs', 'log.dir']);

const EACH_PORT = /(?<=:)\d+(?=\s*(?:,|$))/g;
const EACH_PATH = /[^,\s](?:[^,]*[^,\s])?(?=\s*(?:,|$))/g;

/** Most replicas that the brokers' own topics get, as Apache's broker has it. */
const REPLICAS = 3;

/** What several brokers on one machine want otherwise than a single one. */
export function multiBrokerSettings(brokers: number): Record<string, string> {
  if (brokers === 1) return {};
  const replicas = Math.min(brokers, REPLICAS);
  return {
    'offsets.topic.replication.factor': `${replicas}`,
    'transaction.state.log.replication.factor': `${replicas}`,
    'transaction.state.log.min.isr': `${Math.min(replicas, 2)}`,
    'share.coordinator.state.topic.replication.factor': `${replicas}`,
    'share.coordinator.state.topic.min.isr': `${Math.min(replicas, 2)}`,
  };
}

/** The settings of a further broker: what has to differ between brokers counts on from what the first one is given. */
export function additionalBrokerSettings(
  index: number,
  first: Readonly<Record<string, string>>,
): Record<string, string> {
  // Other references stay unresolved: the result goes on a command line, and they may be secrets.
  const resolved = providedSettings(
    Object.entries(first),
    (key) => key === 'broker.id' || PORTS.has(key) || DIRECTORIES.has(key),
  );
  return Object.fromEntries(
    Object.entries({ ...first, ...Object.fromEntries(resolved) }).map(([key, value]) => {
      if (key === 'broker.id' && /^\d+$/.test(value)) return [key, String(Number(value) + index)];
      if (PORTS.has(key))
        return [key, value.replace(EACH_PORT, (port) => String(additionalBrokerPort(index, Number(port))))];
      if (DIRECTORIES.has(key)) return [key, value.replace(EACH_PATH, (path) => `${path}-${index}`)];
      return [key, value];
    }),
  );
}

/** 0 takes a free one. */
export function additionalBrokerPort(index: number, first: number): number {
  return first === 0 ? 0 : first + index;
}
