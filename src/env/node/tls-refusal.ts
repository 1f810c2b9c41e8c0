import { createCipheriv, createHmac } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { FATAL, plainAlert, RECORD } from '../handshake/records.ts';

const TAG_BYTES = 16;
const NONCE_BYTES = 12;

const SUITES = new Map<
  string,
  { cipher: 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305'; hash: string; keyBytes: number }
>([
  ['TLS_AES_128_GCM_SHA256', { cipher: 'aes-128-gcm', hash: 'sha256', keyBytes: 16 }],
  ['TLS_AES_256_GCM_SHA384', { cipher: 'aes-256-gcm', hash: 'sha384', keyBytes: 32 }],
  ['TLS_CHACHA20_POLY1305_SHA256', { cipher: 'chacha20-poly1305', hash: 'sha256', keyBytes: 32 }],
]);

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
  private readonly hear = (line: Buffer): void => {
    const [label, , secret] = line.toString('latin1').trim().split(' ');
    if (label === 'SERVER_TRAFFIC_SECRET_0' && secret !== undefined) this.secret = Buffer.from(secret, 'hex');
  };

  /** Before the handshake of `socket` begins. */
  constructor(socket: TLSSocket) {
    this.socket = socket;
    socket.on('keylog', this.hear);
  }

  /** Undefined where it cannot be made. */
  record(alert: number): Buffer | undefined {
    if (this.socket.getProtocol() !== 'TLSv1.3') return plainAlert(alert);
    // Before there are secrets Node may know no cipher, whatever its types say.
    if (this.secret === undefined) return undefined;
    const suite = SUITES.get(this.socket.getCipher().standardName);
    if (suite === undefined) return undefined;
    // RFC 8446, 5.2 and 7.3.
    const content = Buffer.of(FATAL, alert, RECORD.alert);
    const head = Buffer.of(RECORD.data, 3, 3, 0, content.length + TAG_BYTES);
    const key = expandLabel(suite.hash, this.secret, 'key', suite.keyBytes);
    const nonce = expandLabel(suite.hash, this.secret, 'iv', NONCE_BYTES);
    const options = { authTagLength: TAG_BYTES };
    const cipher =
      suite.cipher === 'chacha20-poly1305'
        ? createCipheriv(suite.cipher, key, nonce, options)
        : createCipheriv(suite.cipher, key, nonce, options);
    cipher.setAAD(head, { plaintextLength: content.length });
    return Buffer.concat([head, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
  }

  forget(): void {
    this.socket.off('keylog', this.hear);
    this.secret?.fill(0);
    this.secret = undefined;
  }
}

/** HKDF-Expand-Label without a context, for no more bytes than one hash has. */
function expandLabel(hash: string, secret: Buffer, label: string, length: number): Buffer {
  const name = Buffer.from(`tls13 ${label}`);
  const info = Buffer.concat([Buffer.of(0, length, name.length), name, Buffer.of(0)]);
  return createHmac(hash, secret).update(info).update(Buffer.of(1)).digest().subarray(0, length);
}
