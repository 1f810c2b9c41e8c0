import * as v from 'valibot';
import { parseProperties } from '../../storage/properties.ts';
import {
  concrete,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSION_TYPES,
  RESOURCE_TYPES,
} from '../../wire/kafka/acl.ts';
import type { TestClusterOptions } from '../cluster-options.ts';
import { wholeNumber } from '../common/checks.ts';
import { OWN_BROKER_KEYS } from '../common/layout.ts';
import type { Notation } from '../common/notation.ts';
import { NOTATIONS } from './notations.ts';
import {
  duration,
  integer,
  mapOf,
  type ObjectOf,
  optionalInteger,
  optionalTexts,
  settings,
} from './route.ts';

const CONTROLLER_NAMES = 'controller.listener.names';
const MAX_PORT = 65_535;
/** Most clients commit every 5 s by default, and the first commit may come before the record is handled. */
const ASSERTION_TIMEOUT_MS = 15_000;

export const TOPIC_OPTIONS = { partitions: optionalInteger, replicas: optionalInteger, config: settings };

export const MECHANISM = v.picklist(['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN']);

export const ACL = v.strictObject({
  principal: v.string(),
  operation: v.picklist(concrete(OPERATIONS)),
  resourceType: v.picklist(concrete(RESOURCE_TYPES)),
  resourceName: v.string(),
  patternType: v.exactOptional(v.picklist(concrete(PATTERN_TYPES))),
  permissionType: v.exactOptional(v.picklist(concrete(PERMISSION_TYPES))),
  host: v.exactOptional(v.string()),
});

const USER = v.strictObject({ name: v.string(), password: v.exactOptional(v.string()) });

const SECURITY = v.strictObject({
  protocol: v.exactOptional(v.picklist(['SASL_SSL', 'SASL_PLAINTEXT', 'SSL'])),
  mechanisms: v.exactOptional(v.array(MECHANISM)),
  clientCertificates: v.exactOptional(v.boolean()),
  users: v.exactOptional(v.array(v.union([v.string(), USER]))),
  acls: v.exactOptional(v.array(ACL)),
});

const CONTAINERS = v.strictObject({
  host: v.exactOptional(v.string()),
  bind: v.exactOptional(v.string()),
  port: optionalInteger,
});

export const NOTATION = v.picklist(['javascript', 'python', 'java']);

export const CLUSTER_REQUEST = {
  brokers: optionalInteger,
  firstBrokerId: optionalInteger,
  security: v.exactOptional(v.union([v.boolean(), SECURITY])),
  containers: v.exactOptional(v.union([v.boolean(), CONTAINERS])),
  notation: v.exactOptional(v.pipe(NOTATION, v.description('How messages write values and names'))),
  zookeeper: optionalInteger,
  topics: v.exactOptional(
    v.union([v.array(v.string()), mapOf(v.union([integer, v.strictObject(TOPIC_OPTIONS)]))]),
  ),
  partitions: v.pipe(optionalInteger, v.description('The default for `topics` and for `num.partitions`')),
  config: settings,
  brokerProperties: v.pipe(
    optionalTexts,
    v.description('Lines of server.properties, which `config` overrides. `listeners` selects the first port'),
  ),
  zookeeperConfig: settings,
  port: optionalInteger,
  ports: v.exactOptional(v.pipe(v.array(integer), v.description('One for each broker. 0 picks a free port'))),
  zookeeperPort: optionalInteger,
  schemaRegistryPort: optionalInteger,
  console: v.exactOptional(v.boolean()),
  keepProtectedZnodes: v.exactOptional(v.boolean()),
  assertionTimeout: v.exactOptional(duration),
  logLevel: v.exactOptional(v.picklist(['trace', 'debug', 'info', 'warn', 'error', 'silent'])),
};

export interface ClusterPlan {
  readonly options: TestClusterOptions;
  readonly notation: Notation;
  readonly brokerPorts: readonly number[];
  /** The broker properties that have no effect. */
  readonly ignored: readonly string[];
}

/** Translates the fields that follow Spring's `@EmbeddedKafka` into the test kit's options. */
export function planOf(request: ObjectOf<typeof CLUSTER_REQUEST>): ClusterPlan {
  const {
    topics = [],
    partitions,
    ports = [],
    brokerProperties = [],
    brokers = 1,
    notation,
    ...rest
  } = request;
  const lines = brokerProperties.flatMap((text) => parseProperties(text, 'brokerProperties'));
  const properties = new Map(lines.map(({ key, value }) => [key, value]));
  const brokerPorts = ports.some((port) => port !== 0) ? [...ports] : [];
  if (brokerPorts.length > 0 && ports.length !== brokers)
    throw new RangeError(`ports must have one port for each broker: ${brokers}, not ${ports.length}`);
  const { security } = rest;
  const protocol =
    (typeof security === 'object' && security.protocol) || (security ? 'SASL_SSL' : 'PLAINTEXT');
  if (brokers === 0 && properties.size > 0)
    throw new TypeError('brokerProperties needs a broker, and brokers is 0');
  const listenerPort = takeListenerPort(properties, protocol);
  if (listenerPort !== 0) brokerPorts[0] = listenerPort;
  for (const port of brokerPorts) wholeNumber("a broker's port", port, 0, MAX_PORT);
  if (brokerPorts.length > 0 && (rest.port ?? 0) !== 0)
    throw new TypeError('port conflicts with ports, or with the port in brokerProperties: omit one');
  const ignored = [...properties.keys()].filter(
    (key) => key === 'port' || key === CONTROLLER_NAMES || OWN_BROKER_KEYS.test(key),
  );
  for (const key of ignored) properties.delete(key);
  const defaults = partitions === undefined ? {} : { partitions };
  const named = Array.isArray(topics) ? topics.map((name) => [name, {}] as const) : Object.entries(topics);
  const options: TestClusterOptions = {
    assertionTimeout: ASSERTION_TIMEOUT_MS,
    ...rest,
    brokers,
    topics: Object.fromEntries(
      named.map(([name, own]) => [name, typeof own === 'number' ? own : { ...defaults, ...own }]),
    ),
    config: { 'num.partitions': partitions, ...Object.fromEntries(properties), ...rest.config },
  };
  return { options, brokerPorts, ignored, notation: NOTATIONS[notation ?? 'javascript'] };
}

/**
 * Removes `listeners`, and returns the port for clients, or 0. A cluster with ZooKeeper has no use for KRaft's controller
 * listener. As in Kafka 3, the setting `port` selects nothing.
 */
function takeListenerPort(properties: Map<string, string>, clusterProtocol: string): number {
  const listeners = properties.get('listeners');
  if (listeners === undefined) return 0;
  properties.delete('listeners');
  const itemsOf = (list = ''): string[][] =>
    list
      .toUpperCase()
      .split(',')
      .map((item) => item.split(':').map((part) => part.trim()));
  const controllers = itemsOf(properties.get(CONTROLLER_NAMES) ?? 'CONTROLLER').flat();
  const [listener = [], ...others] = itemsOf(listeners).filter(([name = '']) => !controllers.includes(name));
  const [, name, port] = /^(\w+):\/\/.*:(\d+)$/.exec(listener.join(':')) ?? [];
  if (name === undefined || others.length > 0)
    throw new TypeError(
      `brokerProperties asks for the listeners ${listeners}, but a test cluster has one for clients, such as ` +
        `${clusterProtocol}://localhost:9092: omit them, and use the options security and containers`,
    );
  if (properties.get('port') === port) properties.delete('port');
  const mapped = itemsOf(properties.get('listener.security.protocol.map')).find(([key]) => key === name)?.[1];
  const protocol = mapped ?? (/^(?:SASL_)?(?:PLAINTEXT|SSL)$/.test(name) ? name : clusterProtocol);
  if (protocol === clusterProtocol) return Number(port);
  throw new TypeError(
    `brokerProperties asks for a ${protocol} listener, but the cluster uses ${clusterProtocol}: ` +
      'select the protocol with the option security, which also creates users and certificates',
  );
}
