/** `idle-listener.js`: takes connections at a port of 127.0.0.1, which it prints, and does nothing with them. */
import { type AddressInfo, createServer } from 'node:net';

const server = createServer({ pauseOnConnect: true });
server.listen({ host: '127.0.0.1', port: 0, backlog: 1024 }, () => {
  console.log(`listening at ${(server.address() as AddressInfo).port}`);
});
