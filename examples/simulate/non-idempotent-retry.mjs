// A payment is sent again because no answer came. It had been written, and only the answer was lost.
import { noDuplicates, nothingLost } from 'streamkeeper/testkit';

function retryByHand(self) {
  const producer = self.producer({ idempotence: false, retries: 0, requestTimeoutMs: 1000 });
  return async (record) => {
    for (;;) {
      try {
        return await producer.send(record);
      } catch (error) {
        if (!error.retriable) throw error;
        await self.sleep('200 ms');
      }
    }
  };
}

// An idempotent producer repeats by itself, with numbers by which the broker knows what it has.
function leaveItToTheProducer(self) {
  const producer = self.producer({ idempotence: true, requestTimeoutMs: 1000 });
  return (record) => producer.send(record);
}

const checkout = (connect) => ({
  topics: { payments: 2 },
  program(world) {
    const begun = [];
    const confirmed = [];
    world.spawn('checkout', async (self) => {
      const send = connect(self);
      while (begun.length < 15) {
        await self.sleep(self.random() * 1000);
        const payment = { key: `account-${begun.length % 3}`, value: `payment-${begun.length}` };
        begun.push(payment);
        await send({ topic: 'payments', ...payment });
        confirmed.push(payment);
      }
    });
    return { begun, confirmed, written: world.watch('payments') };
  },
  rules: ({ begun, confirmed, written }) => ({
    'no payment is made twice': noDuplicates(written),
    'what was confirmed is there': nothingLost(confirmed, written),
    'all are begun': { eventually: () => begun.length === 15 },
  }),
});

export const mistaken = checkout(retryByHand);
export const mended = checkout(leaveItToTheProducer);
