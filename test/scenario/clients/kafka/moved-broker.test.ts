import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import { BrokerSimulation } from '../../../support/kafka/broker-simulation.ts';

it('a transaction commits after its coordinator restarts with the same id at another address', async () => {
  const settings = {
    listeners: 'PLAINTEXT://broker:9092',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'transaction.state.log.num.partitions': '1',
  };
  const servers = new BrokerSimulation(11, settings);
  await servers.run(async (broker) => {
    await using producer = new Producer(servers.sim.host('client').env, {
      bootstrapServers: 'broker:9092,broker:9093',
      transactionalId: 'shop',
    });
    await producer.initTransactions();
    producer.beginTransaction();
    await producer.send({ topic: 'orders', value: 'x' });
    await broker.close();
    settings.listeners = 'PLAINTEXT://broker:9093';
    await servers.startBroker();
    await assert.doesNotReject(producer.commitTransaction());
  });
});
