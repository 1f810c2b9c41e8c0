import { createCipheriv } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { FATAL, plainAlert, RECORD } from '../handshake/records.ts';
import { secretIn, TAG_BYTES, trafficKeys } from './tls-key-schedule.ts';

/**
 * Builds the alert with which a server rejects a client certificate. Node has no API for this and always
 * completes the handshake. A client that is just disconnected retries forever, while an alert shows that it
 * was rejected.
 *
 * When Node emits `secure`, OpenSSL's response to the client's last message has not been sent yet, and this
 * record replaces it. In TLS 1.2, that response would have enabled encryption, so the alert is plaintext. In
 * TLS 1.3, the alert is the first record under the server's traffic secret, and its nonce is unique as long
 * as no OpenSSL output follows.
 */
export class Refusal {
  private readonly socket: TLSSocket;
  private secret: Buffer | undefined;
  private readonly onKeylog = (line: Buffer): void => {
    this.secret ??= secretIn(line, 'SERVER_TRAFFIC_SECRET_0');
  };

  /** Must be created before the handshake of `socket` starts. */
  constructor(socket: TLSSocket) {
    this.socket = socket;
    socket.on('keylog', this.onKeylog);
  }

  /** Returns undefined if the record cannot be built. */
  record(alert: number): Buffer | undefined {
    if (this.socket.getProtocol() !== 'TLSv1.3') return plainAlert(alert);
    // Before the secrets exist, Node may return no cipher, despite its type definitions.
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
