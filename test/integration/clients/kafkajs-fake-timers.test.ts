import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '../../../src/testkit/index.ts';
import { run } from '../../../tools/peers/process.ts';
import { builtPath } from '../../support/built.ts';

const PROGRAM = `
  const [bundle, ...brokers] = process.argv.slice(1);
  require('node:test').mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
  const consumer = new (require(bundle).Kafka)({ brokers, logLevel: 0 }).consumer({ groupId: 'app' });
  consumer
    .subscribe({ topic: 'orders', fromBeginning: true })
    .then(() => new Promise((resolve) => consumer.run({ eachMessage: async ({ message }) => resolve(message) })))
    .then(({ value }) => console.log(String(value)))
    .then(() => consumer.disconnect());
`;

test('a running consumer of streamkeeper/kafkajs keeps its process alive under fake timers', async () => {
  await using cluster = await startCluster({ topics: { orders: 1 }, logLevel: 'silent' });
  await cluster.topic('orders').produce('received');
  const args = ['-e', PROGRAM, builtPath('bundle/kafkajs.js'), cluster.bootstrapServers];
  assert.match((await run(process.execPath, args)).stdout, /^received$/m);
});
