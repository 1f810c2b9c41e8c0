// HTTP_MOCK selects the library. Each needs its own process, because it patches all outgoing sockets.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, beforeEach, describe, test } from 'node:test';
import { useCluster } from 'streamkeeper/testkit';
import { CLIENTS } from './clients.cjs';

/** Each function makes `GET /price` of `origin` respond with 12. */
const MOCKS = {
  async nock(origin) {
    const { default: nock } = await import('nock');
    nock(origin).persist().get('/price').reply(200, '12');
  },
  async msw(origin) {
    const { http, HttpResponse } = await import('msw');
    const { setupServer } = await import('msw/node');
    await setupServer(http.get(`${origin}/price`, () => HttpResponse.text('12'))).listen();
  },
};

const service = createServer((_, response) => response.end('not mocked')).listen(0, '127.0.0.1');
await once(service, 'listening');
after(() => service.close());
const ORIGIN = `http://127.0.0.1:${service.address().port}`;
await MOCKS[process.env.HTTP_MOCK](ORIGIN);

for (const security of [false, true]) {
  describe(security ? 'SASL_SSL' : 'PLAINTEXT', () => {
    const cluster = useCluster({ before, beforeEach, after }, { topics: { orders: 1 }, security });
    const login = () => (security ? cluster.security.user('app').options : {});

    for (const [name, clientOf] of Object.entries(CLIENTS)) {
      test(`${name}: a mocked response is produced and consumed`, async () => {
        const client = clientOf(cluster, login());
        const producer = await client.producer();
        await producer.send(await (await fetch(`${ORIGIN}/price`)).text());
        await producer.close();
        const { promise, resolve } = Promise.withResolvers();
        const consumer = await client.consume(resolve);
        assert.equal(await promise, '12');
        await consumer.close();
      });
    }

    for (const name of security ? ['kafkajs', 'facade', 'native'] : []) {
      test(`${name}: an unknown CA is refused`, async (t) => {
        const noRetries = name === 'native' ? {} : { retry: { retries: 0 } };
        await assert.rejects(async () => {
          const producer = await CLIENTS[name](cluster, { ...login(), ...noRetries, ssl: true }).producer();
          t.after(producer.close);
          await producer.send('a');
        }, /certificate/);
      });
    }
  });
}
