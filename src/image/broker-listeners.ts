import { isLoopback } from '../base/address.ts';
import { type Variables, words } from './variables.ts';

/** The keys and values of a server.properties. */
export type Settings = Map<string, string>;

export interface ImageListener {
  readonly name: string;
  readonly port: string;
  readonly protocol: string;
  /** As written. */
  readonly text: string;
}

const PROTOCOL_MAP = 'listener.security.protocol.map';
const CLIENT_PORT = '9092';
const CONTROLLER_PORT = 9093;

export function setDefault(settings: Settings, key: string, value: string | undefined): void {
  if (value !== undefined && !settings.has(key)) settings.set(key, value);
}

/** Reads a list of listeners leniently. The broker reports what is invalid. */
function listenersOf(settings: Settings, key: string): ImageListener[] {
  const protocols = new Map(
    (settings.get(PROTOCOL_MAP) ?? '').split(',').map((pair) => {
      const [name, protocol] = pair.split(':').map((part) => part.trim().toUpperCase());
      return [name, protocol];
    }),
  );
  return words(settings.get(key)).map((text) => {
    const name = text.replace(/:.*/, '').toUpperCase();
    return { name, port: text.replace(/.*:/, ''), protocol: protocols.get(name) ?? name, text };
  });
}

function controllerNames(settings: Settings): string[] {
  return words(settings.get('controller.listener.names')?.toUpperCase());
}

/** The listeners that the broker opens. A controller's listener is never opened. */
export function brokerListeners(settings: Settings, key = 'listeners'): ImageListener[] {
  return listenersOf(settings, key).filter(({ name }) => !controllerNames(settings).includes(name));
}

/**
 * Whether only loopback addresses are advertised, although ZooKeeper is on another host. Brokers that share the
 * host's network can reach each other on loopback, but they find ZooKeeper there too.
 */
export function isUnreachableForBrokers(settings: Settings): boolean {
  const isLocal = (address: string): boolean =>
    isLoopback(address.replace(/^.*:\/\/|(?::\d+)?(?:\/.*)?$/g, ''));
  const advertised = words(settings.get('advertised.listeners'));
  const keepers = words(settings.get('zookeeper.connect'));
  return advertised.length > 0 && advertised.every(isLocal) && !keepers.some(isLocal);
}

/** Sets `listeners` as the images do without it, and converts the host and port settings of Kafka 2. */
export function deriveListeners(variables: Variables, settings: Settings, isBitnami: boolean): void {
  const take = (key: string): string | undefined => {
    const value = settings.get(key);
    settings.delete(key);
    return value || undefined;
  };
  const oldKeys = ['host.name', 'port', 'advertised.host.name', 'advertised.port'];
  const superseded = oldKeys.filter(
    (key) =>
      settings.has(key) &&
      (settings.has('advertised.listeners') || (settings.has('listeners') && !key.startsWith('advertised'))),
  );
  for (const key of superseded) {
    variables.warnings.push(`${key} has no effect: the listeners are set`);
    settings.delete(key);
  }
  const [host, port, advertisedHost, advertisedPort] = oldKeys.map(take);
  const advertised = listenersOf(settings, 'advertised.listeners');
  // Bitnami's image keeps the standard port, and files advertise the port that it is mapped to.
  const keepsPort = isBitnami && advertised.length === 1 && advertised[0]?.name === 'PLAINTEXT';
  const derived = advertised.map(({ name, port }) => `${name}://0.0.0.0:${port}`).join(',');
  const standard = `PLAINTEXT://${host ?? ''}:${port ?? CLIENT_PORT}`;
  setDefault(settings, 'listeners', derived === '' || keepsPort ? standard : derived);
  if (advertisedHost === undefined && advertisedPort === undefined) return;
  const [first, ...others] = brokerListeners(settings);
  if (first === undefined) return;
  const own = `${first.name}://${advertisedHost ?? host ?? ''}:${advertisedPort ?? first.port}`;
  settings.set('advertised.listeners', [own, ...others.map(({ text }) => text)].join(','));
}

/** Completes the settings of one KRaft node that is both broker and controller. */
export function completeSingleNode(settings: Settings): void {
  setDefault(settings, 'process.roles', 'broker,controller');
  if (settings.get('broker.id') === '-1') settings.delete('broker.id');
  const voterId = /^\d+(?=@)/.exec(settings.get('controller.quorum.voters') ?? '')?.[0];
  setDefault(settings, 'node.id', settings.get('broker.id') ?? voterId ?? '1');
  if (!words(settings.get('process.roles')).includes('controller')) return;
  setDefault(settings, 'controller.listener.names', 'CONTROLLER');
  const [name = ''] = controllerNames(settings);
  const listeners = listenersOf(settings, 'listeners');
  let port = listeners.find((listener) => listener.name === name)?.port;
  if (port === undefined) {
    let free = CONTROLLER_PORT;
    while (listeners.some((listener) => listener.port === String(free))) free++;
    port = String(free);
    settings.set('listeners', `${settings.get('listeners')},${name}://localhost:${port}`);
  }
  const map = settings.get(PROTOCOL_MAP);
  if (map !== undefined && !words(map.toUpperCase()).some((pair) => pair.startsWith(`${name}:`)))
    settings.set(PROTOCOL_MAP, `${map},${name}:PLAINTEXT`);
  if (!settings.has('controller.quorum.bootstrap.servers'))
    setDefault(settings, 'controller.quorum.voters', `${settings.get('node.id')}@localhost:${port}`);
}

/** Removes the controller's role, listeners and settings. Returns the keys that were removed. */
export function removeController(settings: Settings): string[] {
  for (const key of ['listeners', 'advertised.listeners']) {
    const kept = brokerListeners(settings, key).map(({ text }) => text);
    if (settings.has(key)) settings.set(key, kept.join(','));
  }
  const keys = [...settings.keys()].filter((key) =>
    /^(?:process\.roles$|controller\.(?:quorum\.|listener\.names$))/.test(key),
  );
  for (const key of keys) settings.delete(key);
  return keys;
}
