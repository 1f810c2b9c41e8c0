// Whoever holds the lock reads a balance and writes it back. One that stands still in between loses the lock, and writes all
// the same.
import { Lock } from 'streamkeeper/zookeeper-client';

class TrustingStore {
  balance = 0;
  deposits = 0;

  read() {
    return this.balance;
  }

  write(balance) {
    this.balance = balance;
    this.deposits++;
  }
}

// It refuses a holder once it has heard of a later one.
class FencedStore extends TrustingStore {
  #latest = 0;

  read(fencingNumber) {
    this.#admit(fencingNumber);
    return super.read();
  }

  write(balance, fencingNumber) {
    this.#admit(fencingNumber);
    super.write(balance);
  }

  #admit(fencingNumber) {
    if (fencingNumber < this.#latest) throw new Error('the lock has gone to somebody else');
    this.#latest = fencingNumber;
  }
}

const bank = (Store) => ({
  brokers: 0,
  program(world) {
    const store = new Store();
    const main = async (self) => {
      const client = await self.zookeeperClient({ sessionTimeoutMs: 3000 });
      while (store.deposits < 15) {
        const held = await new Lock(client, '/locks/account').acquire();
        const balance = store.read(held.fencingNumber);
        await self.sleep('500 ms');
        store.write(balance + 1, held.fencingNumber);
        await held.release();
      }
      await client.close();
    };
    world.spawn('teller', main, { count: 2 });
    return store;
  },
  rules: (store) => ({
    'every deposit is in the balance': {
      always: () => store.balance === store.deposits || `${store.deposits} deposits made ${store.balance}`,
      eventually: () => store.deposits >= 15,
    },
  }),
});

export const mistaken = bank(TrustingStore);
export const mended = bank(FencedStore);
