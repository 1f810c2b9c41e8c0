// An offset that is committed before the work is done: whoever is killed in between has lost the order.
import { nothingLost } from 'streamkeeper/testkit';

async function commitFirst(consumer, charge) {
  for await (const { value } of consumer) {
    await consumer.commit();
    await charge(String(value));
  }
}

async function workFirst(consumer, charge) {
  for await (const { value } of consumer) {
    await charge(String(value));
    await consumer.commit();
  }
}

const billing = (loop) => ({
  topics: { orders: 2 },
  program(world) {
    const orders = world.feed('orders', 10);
    const charged = [];
    const main = async (self) => {
      const consumer = self.consumer({
        groupId: 'billing',
        enableAutoCommit: false,
        sessionTimeoutMs: 3000,
        heartbeatIntervalMs: 1000,
        fetchMaxWaitMs: 3000,
      });
      consumer.subscribe('orders');
      await loop(consumer, async (order) => {
        await self.sleep('100 ms');
        charged.push(order);
      });
    };
    world.spawn('billing', main, { count: 2 });
    return { orders, charged };
  },
  rules: ({ orders, charged }) => ({ 'every order is charged': nothingLost(orders, charged) }),
});

export const mistaken = billing(commitFirst);
export const mended = billing(workFirst);
