/**
 * `half-open.js COUNT SASL_PORT TLS_PORT`: opens connections to ports of 127.0.0.1 that never log in, and keeps them. In turn
 * they say nothing, send the beginning of a large frame, say nothing to TLS, and stop after their ClientHello.
 */
import { connect } from 'node:net';
import { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';

/** Connections that are being made at a time. */
const LANES = 40;

const [count = 0, saslPort = 0, tlsPort = 0] = process.argv.slice(2).map(Number);

/** Another address than that of good clients, where loopback has several. */
const localAddress = process.platform === 'linux' ? '127.0.0.2' : '127.0.0.1';

const hello = await new Promise<Buffer>((resolve) => {
  connectTls({ socket: new Duplex({ read() {}, write: (bytes: Buffer) => resolve(Buffer.from(bytes)) }) });
});
const beginning = Buffer.alloc(30_000);
beginning.writeInt32BE(524_288);

let [begun, opened] = [0, 0];
async function lane(): Promise<void> {
  while (begun < count) {
    const kind = begun++ % 4;
    await new Promise<void>((resolve) => {
      const socket = connect({ localAddress, host: '127.0.0.1', port: kind < 2 ? saslPort : tlsPort }, () => {
        opened += 1;
        if (kind % 2 === 1) socket.write(kind === 1 ? beginning : hello);
        resolve();
      });
      // The broker closes most of them.
      socket.on('error', () => resolve()).resume();
    });
  }
}
await Promise.all(Array.from({ length: LANES }, lane));
console.log(`opened ${opened}`);
