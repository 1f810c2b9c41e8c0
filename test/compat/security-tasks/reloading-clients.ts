/**
 * A producer, a consumer and a streams application whose properties name store files, from the checkout in the argument.
 * applications.ts describes the input and output. Any error ends the process.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import type * as Clients from '../../../src/clients/kafka/index.ts';
import { parseProperties } from '../../../src/storage/properties.ts';
import type * as Streams from '../../../src/streams/index.ts';
import { PARTITIONS } from '../comparison/network/traffic.ts';

const load = createRequire(`${process.argv[2]}/package.json`);
const { createConsumer, createProducer, parseAdminConfig, stringSerde }: typeof Clients =
  load('streamkeeper/clients');
const { createStreams, topic, topology }: typeof Streams = load('streamkeeper/streams');

function optionsOf(file: string): Pick<Clients.AdminOptions, 'bootstrapServers' | 'securityConfig'> {
  const entries = parseProperties(readFileSync(file, 'utf8'), file).map(({ key, value }) => [key, value]);
  const { options } = parseAdminConfig({
    ...Object.fromEntries(entries),
    'bootstrap.servers': process.env.BROKERS,
  });
  return { bootstrapServers: options.bootstrapServers, securityConfig: options.securityConfig };
}

const app = optionsOf('app.properties');
const producer = createProducer(app);
createInterface(process.stdin).on('line', (tick) => {
  for (const partition of PARTITIONS) {
    const value = `${partition} ${tick}`;
    void producer
      .send({ topic: 'orders', partition, value })
      .then(() => console.log(`orders acknowledged ${value}`));
  }
});

const consumer = createConsumer({ ...app, groupId: 'billing', autoOffsetReset: 'earliest' });
consumer.subscribe('orders');

const serdes = { key: stringSerde, value: stringSerde };
const counter = topology((from) => {
  from
    .stream(topic('orders', serdes))
    .groupBy(({ value }) => value, serdes)
    .count()
    .toStream()
    .mapValues(({ key, value }) => `${key}=${value}`)
    .to(topic('totals', serdes));
});

await Promise.all([
  consumer.run(({ value }) => console.log(`orders read ${value}`)),
  createStreams(counter, {
    ...optionsOf('counter.properties'),
    applicationId: 'counter',
    exactlyOnce: true,
    commitIntervalMs: 1000,
    stateDirectory: 'state',
  }).run(),
]);
