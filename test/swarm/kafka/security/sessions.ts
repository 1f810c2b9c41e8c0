import { AuthenticationError } from '../../../../src/clients/kafka/network/authentication-error.ts';
import { BrokerConnection } from '../../../../src/clients/kafka/network/broker-connection.ts';
import type { BrokerSecurity } from '../../../../src/clients/kafka/network/broker-security.ts';
import { NetworkError } from '../../../../src/clients/kafka/network/network-error.ts';
import type { Env } from '../../../../src/env/env.ts';
import { tlsContext } from '../../../../src/env/tls.ts';
import type { ClientLogin } from '../../../../src/security/sasl/common/exchange.ts';
import { plainLogin } from '../../../../src/security/sasl/plain.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { Fetch, Produce } from '../../../support/kafka/pairs.ts';
import { PASSWORDS, type User } from '../../../support/security/listener-users.ts';
import { BROKER_PORT } from '../cluster/servers.ts';
import { type SecurityShape, TRUSTED } from './setup.ts';

const TIMEOUT_MS = 3000;

/** Undefined where a fault of the network or an expired session has ended the connection. */
export async function unlessDisconnected<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof NetworkError && error.retriable) return undefined;
    throw error;
  }
}

/** `refused` where the broker does not accept the password. */
export async function unlessRefused<T>(request: Promise<T>): Promise<T | 'refused' | undefined> {
  try {
    return await unlessDisconnected(request);
  } catch (error) {
    if (error instanceof AuthenticationError && error.code === 'SASL_AUTHENTICATION_FAILED') return 'refused';
    throw error;
  }
}

/** Every broker checks the ACLs first, also for a partition that it does not lead. Writes nothing. */
export async function isAuthorized(
  connection: BrokerConnection,
  operation: 'READ' | 'WRITE',
  topic: string,
): Promise<boolean> {
  if (operation === 'READ') {
    const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] }];
    const { responses } = await connection.request(Fetch, 4, { maxWaitMs: 0, minBytes: 0, topics });
    return responses[0]?.partitions[0]?.errorCode !== ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }
  const topicData = [{ name: topic, partitionData: [{ index: 0, records: null }] }];
  const { responses } = await connection.request(Produce, 3, { acks: 1, timeoutMs: TIMEOUT_MS, topicData });
  return responses[0]?.partitionResponses[0]?.errorCode !== ErrorCode.TOPIC_AUTHORIZATION_FAILED;
}

/** The connections of one host to the client listeners of the brokers. */
export class Sessions {
  readonly env: Env;
  private readonly tls: BrokerSecurity['tls'];
  private readonly open = new Map<string, BrokerConnection>();

  constructor(env: Env, shape: SecurityShape) {
    this.env = env;
    const hasTls = shape.clientProtocol === 'SASL_SSL';
    this.tls = hasTls ? { context: tlsContext(env, { trusted: TRUSTED }), verifies: 'host' } : undefined;
  }

  connect(broker: number, login?: ClientLogin): Promise<BrokerConnection> {
    return BrokerConnection.connect(this.env, {
      host: `broker${broker}`,
      port: BROKER_PORT,
      clientId: 'security',
      connectTimeoutMs: TIMEOUT_MS,
      requestTimeoutMs: TIMEOUT_MS,
      security: { tls: this.tls, login },
    });
  }

  /** A connection that is kept and re-authenticates. No broker may refuse these users. */
  async of(username: User, broker: number): Promise<BrokerConnection | undefined> {
    const key = `${username} ${broker}`;
    const kept = this.open.get(key);
    if (kept?.isOpen === true) return kept;
    const login = plainLogin({ username, password: PASSWORDS[username] });
    const connection = await unlessDisconnected(this.connect(broker, login));
    if (connection !== undefined) this.open.set(key, connection);
    return connection;
  }
}
