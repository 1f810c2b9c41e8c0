import { bool, int, list, password, string } from '../../../base/config-keys/config-def.ts';
import { atLeast } from '../../../base/config-keys/validators.ts';

/** The connection to ZooKeeper. */
export const zookeeperDefs = {
  'zookeeper.clientCnxnSocket': string(null, { inert: true }),
  'zookeeper.connect': string(null, {
    importance: 'HIGH',
    doc: 'Comma-separated host:port addresses of ZooKeeper, with an optional chroot path after the last.',
  }),
  'zookeeper.connection.timeout.ms': int(null, {
    importance: 'HIGH',
    doc: 'How long to wait for the first connection; the session timeout when not set.',
  }),
  'zookeeper.max.in.flight.requests': int(10, { valid: atLeast(1), importance: 'HIGH', inert: true }),
  'zookeeper.session.timeout.ms': int(18000, {
    importance: 'HIGH',
    doc: 'ZooKeeper session timeout.',
  }),
  'zookeeper.set.acl': bool(false, { importance: 'HIGH' }),
  'zookeeper.ssl.cipher.suites': list(null, { importance: 'LOW' }),
  'zookeeper.ssl.client.enable': bool(false),
  'zookeeper.ssl.crl.enable': bool(false, { importance: 'LOW' }),
  'zookeeper.ssl.enabled.protocols': list(null, { importance: 'LOW' }),
  'zookeeper.ssl.endpoint.identification.algorithm': string('HTTPS', { importance: 'LOW' }),
  'zookeeper.ssl.keystore.location': string(null),
  'zookeeper.ssl.keystore.password': password(),
  'zookeeper.ssl.keystore.type': string(null),
  'zookeeper.ssl.ocsp.enable': bool(false, { importance: 'LOW' }),
  'zookeeper.ssl.protocol': string('TLSv1.2', { importance: 'LOW' }),
  'zookeeper.ssl.truststore.location': string(null),
  'zookeeper.ssl.truststore.password': password(),
  'zookeeper.ssl.truststore.type': string(null),
};
