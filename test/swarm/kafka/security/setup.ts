// Brokers import these late, and virtual time does not wait for a module to load.
import '../../../../src/kafka/server/security/secured-listeners.ts';
import '../../../../src/security/tls/principal-mapper.ts';
import '../../../../src/security/tls/read-stores.ts';
import { ZooKeeperClient } from '../../../../src/clients/zookeeper/zookeeper-client.ts';
import type { Env } from '../../../../src/env/env.ts';
import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import type { TlsIdentity } from '../../../../src/env/tls.ts';
import { aclPath, encodeAcls } from '../../../../src/kafka/zk/znodes/acl.ts';
import { JAAS_FILE_PROPERTY } from '../../../../src/security/sasl/jaas/jaas-file.ts';
import type { ScramMechanism } from '../../../../src/security/sasl/scram-credential.ts';
import { Der } from '../../../../src/security/tls/der.ts';
import { PASSWORDS, saslSettings, storedUser } from '../../../support/security/listener-users.ts';
import { derOf, Pki } from '../../../support/security/pki.ts';
import { jaasSection } from '../../../support/security/zk-logins.ts';
import { pick } from '../../clients/draw.ts';
import { BROKER_PORT, type BrokerChanges, ZK_PORT } from '../cluster/servers.ts';
import { ENTRIES } from '../movers/ledger.ts';

const INTERNAL_PORT = 9093;
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;
const HOSTS = ['broker0', 'broker1', 'broker2', 'zk1', 'zk2', 'zk3'];
/** The most frequent length of an ECDSA signature on P-256, as a bit string. */
const SIGNATURE_BYTES = 72;

export interface SecurityShape {
  readonly clientProtocol: 'SASL_PLAINTEXT' | 'SASL_SSL';
  /** Of the producer and the consumer. */
  readonly clientMechanism: (typeof MECHANISMS)[number];
  readonly brokerProtocol: 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL';
  readonly brokerMechanism: (typeof MECHANISMS)[number];
  /** Of the credentials that the operator changes. */
  readonly changedMechanism: ScramMechanism['name'];
  /** `connections.max.reauth.ms`; 0 for sessions that do not expire. */
  readonly sessionLifetimeMs: number;
  readonly zooKeeperSasl: boolean;
  readonly zooKeeperTls: boolean;
}

export function drawSecurity(random: SimRandom): SecurityShape {
  // Simulated TLS verifies real certificates, which takes most of the time of a run that has it.
  return {
    clientProtocol: random.chance(0.3) ? 'SASL_SSL' : 'SASL_PLAINTEXT',
    clientMechanism: pick(random, MECHANISMS),
    brokerProtocol: random.chance(0.4) ? pick(random, ['SSL', 'SASL_SSL']) : 'SASL_PLAINTEXT',
    brokerMechanism: pick(random, MECHANISMS),
    changedMechanism: pick(random, ['SCRAM-SHA-256', 'SCRAM-SHA-512']),
    sessionLifetimeMs: random.chance(0.8) ? 1500 + random.below(2000) : 0,
    zooKeeperSasl: random.chance(0.5),
    zooKeeperTls: random.chance(0.2),
  };
}

export function describeSecurity(shape: SecurityShape): string {
  const zooKeeper = `${shape.zooKeeperSasl ? 'with' : 'without'} SASL, ${shape.zooKeeperTls ? 'with' : 'without'} TLS`;
  return `clients ${shape.clientProtocol} ${shape.clientMechanism}, brokers ${shape.brokerProtocol} ${shape.brokerMechanism}, ZooKeeper ${zooKeeper}, connections.max.reauth.ms ${shape.sessionLifetimeMs}`;
}

interface Certificates {
  readonly pki: Pki;
  /** Of all servers. */
  readonly identity: TlsIdentity;
}

let made: Certificates | undefined;

/** ECDSA signatures are random. Only those of one length are used, so that a seed sends as many bytes in every process. */
export function certificates(): Certificates {
  const { env } = new Simulation({ seed: 1 }).host('authority');
  const hasUsualLength = (identity: TlsIdentity): boolean =>
    Der.parse(derOf(identity)).at(2).content.length === SIGNATURE_BYTES;
  while (made === undefined) {
    const pki = new Pki(env);
    const identity = pki.server(HOSTS, 'CN=broker');
    if (hasUsualLength(pki.authority) && hasUsualLength(identity)) made = { pki, identity };
  }
  return made;
}

/** The user `broker` is a super user. */
export function securedServers(shape: SecurityShape): BrokerChanges {
  const { pki, identity } = certificates();
  const { trusted } = pki;
  const user = { username: 'broker', password: PASSWORDS.broker };
  return {
    settings: {
      'listener.security.protocol.map': `CLIENT:${shape.clientProtocol},INTERNAL:${shape.brokerProtocol}`,
      'inter.broker.listener.name': 'INTERNAL',
      ...saslSettings('CLIENT'),
      ...saslSettings('INTERNAL'),
      'sasl.enabled.mechanisms': MECHANISMS.join(','),
      'sasl.mechanism.inter.broker.protocol': shape.brokerMechanism,
      'connections.max.reauth.ms': String(shape.sessionLifetimeMs),
      ...pki.inlineProperties(identity),
      'ssl.client.auth': 'required',
      'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
      'super.users': 'User:broker;User:CN=broker',
      'auto.create.topics.enable': 'false',
      'zookeeper.set.acl': String(shape.zooKeeperSasl),
      'zookeeper.ssl.client.enable': String(shape.zooKeeperTls),
    },
    zooKeeperSecurity: {
      ...(shape.zooKeeperSasl && { saslUsers: { broker: user.password } }),
      ...(shape.zooKeeperTls && {
        clientPortUnification: true,
        clientTls: { identity, trusted, clientAuth: 'none' },
      }),
    },
    prepare(env, id) {
      const listeners = `CLIENT://broker${id}:${BROKER_PORT},INTERNAL://broker${id}:${INTERNAL_PORT}`;
      const systemProperties = new Map<string, string>();
      const files = new Pki(env);
      if (shape.zooKeeperSasl)
        systemProperties.set(JAAS_FILE_PROPERTY, files.write('/jaas.conf', jaasSection('Client', user)));
      if (shape.zooKeeperTls)
        systemProperties.set('zookeeper.ssl.trustStore.location', files.write('/ca.pem', trusted.join('')));
      return { settings: { listeners }, systemProperties };
    },
  };
}

let storedUsers: [path: string, data: Buffer][] | undefined;

/** Before the first broker starts: the SCRAM credentials of `broker` and `alice`, and the ACL of `alice`. These never change. */
export async function storeFixedAccess(env: Env): Promise<void> {
  storedUsers ??= (['broker', 'alice'] as const).map((user) => [`/config/users/${user}`, storedUser(user)]);
  const acl = encodeAcls([{ principal: 'User:alice', host: '*', operation: 'ALL', permissionType: 'ALLOW' }]);
  const path = aclPath({ resourceType: 'TOPIC', resourceName: ENTRIES, patternType: 'LITERAL' });
  const client = await ZooKeeperClient.connect(env, { connectString: `zk1:${ZK_PORT}` });
  for (const parent of ['/config', '/config/users', '/kafka-acl', '/kafka-acl/Topic'])
    await client.create(parent, Buffer.alloc(0));
  for (const node of [...storedUsers, [path, acl] as const]) await client.create(node[0], node[1]);
  await client.close();
}
