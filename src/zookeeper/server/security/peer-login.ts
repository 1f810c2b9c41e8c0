import { MalformedError } from '../../../base/malformed-error.ts';
import type { Connection } from '../../../env/net.ts';
import { NO_BYTES, type SaslClient, type SaslServer } from '../../../security/sasl/common/exchange.ts';
import {
  AuthStatus,
  beginsWithAuthPacket,
  decodeAuthPacket,
  encodeAuthPacket,
} from '../../../wire/zookeeper/quorum-auth.ts';

/** One side of SASL authentication between two servers. It consumes the start of their connection. */
export interface PeerLogin {
  /**
   * Returns undefined until authentication is complete, and then the remaining bytes. Throws MalformedError.
   */
  data(bytes: Buffer): Buffer | undefined;
}

type Output = Pick<Connection, 'write'>;

/** The accepting side (SaslQuorumAuthServer). */
export class AcceptorLogin implements PeerLogin {
  private readonly output: Output;
  private readonly exchange: SaslServer;
  private readonly isRequired: boolean;
  private received: Buffer = NO_BYTES;
  private hasBegun = false;

  constructor(output: Output, exchange: SaslServer, isRequired: boolean) {
    this.output = output;
    this.exchange = exchange;
    this.isRequired = isRequired;
  }

  /** Whether the peer may be accepted without authentication if it sends nothing more. */
  get isDispensable(): boolean {
    return !this.isRequired && this.received.length === 0 && !this.hasBegun;
  }

  data(bytes: Buffer): Buffer | undefined {
    this.received = Buffer.concat([this.received, bytes]);
    if (!this.hasBegun && beginsWithAuthPacket(this.received) === false) {
      if (!this.isRequired) return this.received;
      throw new MalformedError(
        'the peer did not authenticate: set quorum.auth.learnerRequireSasl=true there',
      );
    }
    for (let packet = decodeAuthPacket(this.received); packet; packet = decodeAuthPacket(this.received)) {
      this.hasBegun = true;
      this.received = packet.rest;
      const step = this.exchange.step(packet.token);
      if (step.kind === 'failed') {
        this.output.write([encodeAuthPacket(AuthStatus.ERROR, NO_BYTES)]);
        throw new MalformedError(`the peer failed to authenticate: ${step.reason}`);
      }
      const isDone = step.kind === 'done';
      this.output.write([encodeAuthPacket(isDone ? AuthStatus.SUCCESS : AuthStatus.IN_PROGRESS, step.bytes)]);
      if (isDone) return this.received;
    }
    return undefined;
  }
}

/** The connecting side (SaslQuorumAuthLearner). It sends its first message immediately. */
export class InitiatorLogin implements PeerLogin {
  private readonly output: Output;
  private readonly exchange: SaslClient;
  private received: Buffer = NO_BYTES;

  constructor(output: Output, exchange: SaslClient) {
    this.output = output;
    this.exchange = exchange;
    this.step(AuthStatus.IN_PROGRESS, NO_BYTES);
  }

  data(bytes: Buffer): Buffer | undefined {
    this.received = Buffer.concat([this.received, bytes]);
    if (beginsWithAuthPacket(this.received) === false) {
      throw new MalformedError(
        'the peer did not respond to SASL authentication: set quorum.auth.enableSasl=true there',
      );
    }
    for (let packet = decodeAuthPacket(this.received); packet; packet = decodeAuthPacket(this.received)) {
      this.received = packet.rest;
      if (this.step(packet.status, packet.token)) return this.received;
    }
    return undefined;
  }

  /** Returns true when both sides have proved that they know the password. */
  private step(status: number, token: Buffer): boolean {
    if (status !== AuthStatus.IN_PROGRESS && status !== AuthStatus.SUCCESS) {
      throw new MalformedError(
        'the peer rejected the credentials: its QuorumServer needs the user and password of QuorumLearner',
      );
    }
    const step = this.exchange.step(token);
    if (step.kind === 'failed') throw new MalformedError(step.reason);
    const isDone = step.kind === 'done';
    if (isDone !== (status === AuthStatus.SUCCESS))
      throw new MalformedError('the peer sent an unexpected SASL status');
    if (!isDone) this.output.write([encodeAuthPacket(AuthStatus.IN_PROGRESS, step.bytes)]);
    return isDone;
  }
}
