/** The files of the deployment guide, and a cell's changes to them. */
import { documented } from '../../../support/docs/deployment-guide.ts';

export const HOST_NAMES = ['one', 'two', 'three'] as const;
export const SETUPS = [
  'TLS',
  'TLS and SASL',
  'TLS over IPv6',
  'TLS with short timeouts',
  'plaintext',
] as const;
export const ZOOKEEPER_PORT = 2281;
export const SASL_USER = { username: 'app', password: 'app-secret' } as const;

export type Setup = (typeof SETUPS)[number];

/** What differs between the configurations of two runs. */
export interface Deployment {
  readonly setup: Setup;
  readonly isApache: boolean;
  /** The directory with the guide's certificates. */
  readonly certificates: string;
}

/** Apache's servers support TLS for ZooKeeper only with Netty. */
const FOR_APACHE = {
  zookeeper: ['serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory'],
  broker: [
    'zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty',
    // The broker's default is TLSv1.2, which ZooKeeper 3.9.5 refuses.
    'zookeeper.ssl.protocol=TLSv1.3',
    'log.cleaner.dedupe.buffer.size=4000000',
  ],
};

/** One broker coordinates all groups and transactions, until an event moves them. */
const FIXED_COORDINATORS = ['offsets.topic.num.partitions=1', 'transaction.state.log.num.partitions=1'];

export const fullName = (host: string): string => `${host}.example.org`;

export const addressList = (port: number): string =>
  HOST_NAMES.map((host) => `${fullName(host)}:${port}`).join();

/** The guide's script, with the IPv6 address of each host added. */
export function certificateScript(): string {
  return documented('openssl').replace(/IP:192\.0\.2\.(\d)/g, '$&,IP:2001:db8::$1');
}

/** A later line replaces an earlier one with the same key. */
function adapted({ setup, certificates }: Deployment, id: number, lines: readonly string[]): string {
  const entries = lines.flatMap((text) => text.match(/^\w.*/gm) ?? []);
  const text = `${[...new Map(entries.map((line) => [line.split('=')[0], line])).values()].join('\n')}\n`
    .replaceAll('one.example.org:909', `${HOST_NAMES[id - 1]}.example.org:909`)
    .replaceAll('host.pem', `${HOST_NAMES[id - 1]}.pem`)
    .replaceAll('/etc/streamkeeper', certificates)
    .replaceAll('/var/lib/streamkeeper', '.');
  if (setup !== 'plaintext') return text;
  return text
    .replace(/^(?:ssl|zookeeper\.ssl|zookeeper\.set\.acl|authorizer|super\.users).*\n/gm, '')
    .replace('secureClientPort', 'clientPort')
    .replaceAll('=SSL', '=PLAINTEXT');
}

export function zooKeeperFile(deployment: Deployment, id: number): string {
  return adapted(deployment, id, [
    documented('# zoo.cfg'),
    ...(deployment.isApache ? FOR_APACHE.zookeeper : []),
  ]);
}

export function brokerFile(deployment: Deployment, id: number): string {
  const lines = [documented('# server.properties'), `broker.id=${id}`, ...FIXED_COORDINATORS];
  if (deployment.isApache) lines.push(...FOR_APACHE.broker);
  if (deployment.setup === 'TLS and SASL') lines.push(documented('sasl.enabled.mechanisms'));
  if (deployment.setup === 'TLS with short timeouts') lines.push('zookeeper.session.timeout.ms=6000');
  return adapted(deployment, id, lines);
}

/** The environment variables from which the client programs take their settings. */
export function clientVariables({ setup, certificates }: Deployment): Record<string, string> {
  const variables = {
    BROKERS: addressList(9093),
    ...(setup === 'TLS with short timeouts' && { TIMEOUT_MS: '5000' }),
  };
  if (setup === 'plaintext') return variables;
  const CA_FILE = `${certificates}/ca.pem`;
  if (setup !== 'TLS and SASL') return { ...variables, CA_FILE, KEY_FILE: `${certificates}/app.pem` };
  return {
    BROKERS: addressList(9094),
    CA_FILE,
    SASL_USER: SASL_USER.username,
    SASL_PASSWORD: SASL_USER.password,
  };
}
