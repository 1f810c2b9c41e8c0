// Brokers import these late, and virtual time does not wait for a module to load.
import '../../../../src/kafka/authentication/secured-listeners.ts';
import '../../../../src/security/tls/principal-mapper.ts';
import '../../../../src/security/tls/read-stores.ts';
import { ZooKeeperClient } from '../../../../src/clients/zookeeper/core/zookeeper-client.ts';
import type { Env } from '../../../../src/env/env.ts';
import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import {
  aclChangePrefix,
  aclChangesPaths,
  aclPath,
  encodeAcls,
} from '../../../../src/kafka/zk/znodes/acl.ts';
import { configChangePath } from '../../../../src/kafka/zk/znodes/config-change.ts';
import { JAAS_FILE_PROPERTY } from '../../../../src/security/sasl/jaas/jaas-file.ts';
import type { ScramMechanism } from '../../../../src/security/sasl/scram-credential.ts';
import { PASSWORDS, saslSettings, storedUser } from '../../../support/security/listener-users.ts';
import { Pki } from '../../../support/security/pki.ts';
import { certificates, identity } from '../../../support/security/tls-fixtures.ts';
import { jaasSection } from '../../../support/security/zk-logins.ts';
import { pick } from '../../clients/draw.ts';
import { BROKER_PORT, type BrokerChanges, ZK_PORT } from '../cluster/servers.ts';
import { ENTRIES } from '../movers/ledger.ts';

const INTERNAL_PORT = 9093;
/** Enough for brokers to look up single notifications instead of listing the queue. */
const OLD_NOTIFICATIONS = 100;
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;
/** Stored, because a new signature is random and would change the trace of a seed. */
export const TRUSTED = certificates('simulation-ca');
const IDENTITY = identity('simulation');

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
  return {
    clientProtocol: random.chance(0.3) ? 'SASL_SSL' : 'SASL_PLAINTEXT',
    clientMechanism: pick(random, MECHANISMS),
    brokerProtocol: random.chance(0.4) ? pick(random, ['SSL', 'SASL_SSL']) : 'SASL_PLAINTEXT',
    brokerMechanism: pick(random, MECHANISMS),
    changedMechanism: pick(random, ['SCRAM-SHA-256', 'SCRAM-SHA-512']),
    sessionLifetimeMs: random.chance(0.8) ? 1200 + random.below(1000) : 0,
    zooKeeperSasl: random.chance(0.5),
    zooKeeperTls: random.chance(0.2),
  };
}

export function describeSecurity(shape: SecurityShape): string {
  const zooKeeper = `${shape.zooKeeperSasl ? 'with' : 'without'} SASL, ${shape.zooKeeperTls ? 'with' : 'without'} TLS`;
  return `clients ${shape.clientProtocol} ${shape.clientMechanism}, brokers ${shape.brokerProtocol} ${shape.brokerMechanism}, ZooKeeper ${zooKeeper}, connections.max.reauth.ms ${shape.sessionLifetimeMs}`;
}

/** The user `broker` is a super user. */
export function securedServers(shape: SecurityShape): BrokerChanges {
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
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.key': IDENTITY.key,
      'ssl.keystore.certificate.chain': IDENTITY.chain.join(''),
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.certificates': TRUSTED.join(''),
      'ssl.client.auth': 'required',
      'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
      'super.users': 'User:broker;User:CN=broker,O=Test',
      'auto.create.topics.enable': 'false',
      'zookeeper.set.acl': String(shape.zooKeeperSasl),
      'zookeeper.ssl.client.enable': String(shape.zooKeeperTls),
    },
    zooKeeperSecurity: {
      ...(shape.zooKeeperSasl && { saslUsers: { broker: user.password } }),
      ...(shape.zooKeeperTls && {
        clientPortUnification: true,
        clientTls: { identity: IDENTITY, trusted: TRUSTED, clientAuth: 'none' },
      }),
    },
    prepare(env, id) {
      const listeners = `CLIENT://broker${id}:${BROKER_PORT},INTERNAL://broker${id}:${INTERNAL_PORT}`;
      const systemProperties = new Map<string, string>();
      const write = (path: string, text: string): string => new Pki(env).write(path, text);
      if (shape.zooKeeperSasl)
        systemProperties.set(JAAS_FILE_PROPERTY, write('/jaas.conf', jaasSection('Client', user)));
      if (shape.zooKeeperTls)
        systemProperties.set('zookeeper.ssl.trustStore.location', write('/ca.pem', TRUSTED.join('')));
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

/** Before the first broker starts: makes the queues of setting and ACL changes long, which a run's own changes rarely do. */
export async function storeOldNotifications(env: Env): Promise<void> {
  const client = await ZooKeeperClient.connect(env, { connectString: `zk1:${ZK_PORT}` });
  const ofAcls = Object.values(aclChangesPaths).map((queue) => `${queue}/${aclChangePrefix}`);
  for (const path of [configChangePath(), ...ofAcls]) {
    await client.create(path.slice(0, path.lastIndexOf('/')), null);
    const create = { op: 'create', path, data: null, mode: 'persistentSequential' } as const;
    await client.multi(Array.from({ length: OLD_NOTIFICATIONS }, () => create));
  }
  await client.close();
}
