import { createCipheriv } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { FATAL, plainAlert, RECORD } from '../handshake/records.ts';
import { secretIn, TAG_BYTES, trafficKeys } from './tls-key-schedule.ts';

/**
 * The alert by which a server turns down a client's certificate. Node has no call for it: it finishes the handshake with
 * anybody, and a client that is then merely cut off tries again for ever, where an alert tells it that it was refused.
 *
 * When Node says `secure`, OpenSSL's answer to the client's last message has not left yet, and this record leaves in its place.
 * In TLS 1.2 that answer would have switched encryption on, so the alert is plain. In TLS 1.3 it is the first record under the
 * server's traffic secret, whose nonce is used once as long as nothing of OpenSSL's follows.
 */
export class Refusal {
  private readonly socket: TLSSocket;
  private secret: Buffer | undefined;
  private readonly onKeylog = (line: Buffer): void => {
    this.secret ??= secretIn(line, 'SERVER_TRAFFIC_SECRET_0');
  };

  /** Before the handshake of `socket` begins. */
  constructor(socket: TLSSocket) {
    this.socket = socket;
    socket.on('keylog', this.onKeylog);
  }

  /** Undefined where it cannot be made. */
  record(alert: number): Buffer | undefined {
    if (this.socket.getProtocol() !== 'TLSv1.3') return plainAlert(alert);
    // Before there are secrets Node may know no cipher, whatever its types say.
    if (this.secret === undefined) return undefined;
    const keys = trafficKeys(this.socket.getCipher().standardName, this.secret);
    if (keys === undefined) return undefined;
    const content = Buffer.of(FATAL, alert, RECORD.alert);
    const head = Buffer.of(RECORD.data, 3, 3, 0, content.length + TAG_BYTES);
    const { key, nonce } = keys;
    const options = { authTagLength: TAG_BYTES };
    const cipher =
      keys.cipher === 'chacha20-poly1305'
        ? createCipheriv(keys.cipher, key, nonce, options)
        : createCipheriv(keys.cipher, key, nonce, options);
    cipher.setAAD(head, { plaintextLength: content.length });
    return Buffer.concat([head, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
  }

  forget(): void {
    this.socket.off('keylog', this.onKeylog);
    this.secret?.fill(0);
    this.secret = undefined;
  }
}
