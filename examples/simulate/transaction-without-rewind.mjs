// A transaction is aborted, and the consumer reads on behind the records that were in it.
import { isKafkaError } from 'streamkeeper/clients';
import { noDuplicates, nothingLost, orderPerKey } from 'streamkeeper/testkit';

const readOn = () => {};
const rewind = (consumer, { topic, partition, records }) =>
  consumer.seek({ topic, partition }, records[0].offset);

const pricing = (afterAbort) => ({
  topics: { orders: 1, prices: 1 },
  program(world) {
    world.spawn('pricing', async (self) => {
      const producer = self.producer({
        transactionalId: self.name,
        requestTimeoutMs: 1000,
        deliveryTimeoutMs: 1500,
      });
      await producer.initTransactions();
      const consumer = self.consumer({
        groupId: 'pricing',
        enableAutoCommit: false,
        sessionTimeoutMs: 6000,
        heartbeatIntervalMs: 2000,
        fetchMaxWaitMs: 3000,
      });
      consumer.subscribe('orders');
      for await (const batch of consumer.batches()) {
        const { topic, partition, records, nextOffset } = batch;
        try {
          await producer.transaction(async () => {
            await producer.sendMany(records.map(({ key, value }) => ({ topic: 'prices', key, value })));
            const offsets = [{ topic, partition, offset: nextOffset }];
            await producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
          });
        } catch (error) {
          if (!error.retriable && !isKafkaError(error, 'TRANSACTION_ABORTABLE')) throw error;
          self.log(`aborted: ${error.message}`);
          afterAbort(consumer, batch);
        }
      }
    });
    return { orders: world.feed('orders', 8), prices: world.watch('prices') };
  },
  rules: ({ orders, prices }) => ({
    'every order has a price': nothingLost(orders, prices),
    'no order has two': noDuplicates(prices),
    'prices are in order': orderPerKey(orders, prices),
  }),
});

export const mistaken = pricing(readOn);
export const mended = pricing(rewind);
