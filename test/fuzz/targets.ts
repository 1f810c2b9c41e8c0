import { electionMessages } from './election-messages.ts';
import type { FuzzTarget } from './fuzz-target.ts';
import { httpRequests } from './http-requests.ts';
import { kafkaLogins } from './kafka-logins.ts';
import { kafkaMessages } from './kafka-messages.ts';
import { saslMessages } from './sasl.ts';
import { schemaRecords } from './schemas.ts';
import { tlsHandshakes } from './tls-handshakes.ts';
import { certificateNames, tlsStores } from './tls-stores.ts';
import { zooKeeperLogins } from './zookeeper-logins.ts';
import { zooKeeperPorts } from './zookeeper-ports.ts';

/** Every fuzz target; loading its seeds may take a moment. */
export const fuzzTargets: readonly (() => FuzzTarget)[] = [
  kafkaMessages,
  kafkaLogins,
  electionMessages,
  zooKeeperLogins,
  zooKeeperPorts,
  httpRequests,
  saslMessages,
  tlsHandshakes,
  tlsStores,
  certificateNames,
  schemaRecords,
];
