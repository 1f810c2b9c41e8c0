import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import { pick } from '../../clients/draw.ts';
import { type Cluster, LEDGER, ORDERS, PARTITIONS, QUIET } from './cluster.ts';
import type { Waits } from './waits.ts';

/** A transaction awaits each send, so that a delay of one `replica.fetch.wait.max.ms` per send exceeds the limit. */
const SENDS_PER_TRANSACTION = [1, 1, 6];

/** Starts clients with default timeouts. Resolves when each has completed its first call, which is not timed. */
export async function startLoad(
  cluster: Cluster,
  waits: Waits,
  random: SimRandom,
  pauseMs: number,
): Promise<void> {
  const producer = new Producer(...cluster.client('producer', {}));
  const transactional = new Producer(
    ...cluster.client('transactional', { transactionalId: `billing-${random.below(100)}` }),
  );
  const consumer = new Consumer(
    ...cluster.client('consumer', { groupId: 'readers', autoOffsetReset: 'earliest' }),
  );
  const committer = new Consumer(
    ...cluster.client('committer', { groupId: `group-${random.below(100)}`, enableAutoCommit: false }),
  );
  let sent = 0;
  let delivered = 0;

  const send = (partition: number): Promise<unknown> => {
    const key = `record ${++sent} of ${ORDERS}-${partition}`;
    waits.begin(`the delivery of ${key}`);
    return producer.send({ topic: ORDERS, partition, key, value: 'order' });
  };
  const transact = (): Promise<void> =>
    transactional.transaction(async () => {
      const partition = pick(random, PARTITIONS);
      for (let left = pick(random, SENDS_PER_TRANSACTION); left > 0; left--)
        await transactional.send({ topic: LEDGER, partition, value: 'entry' });
    });
  const commit = (): Promise<unknown> => committer.commit([{ topic: QUIET, partition: 0, offset: 0 }]);
  const consume = async (): Promise<void> => {
    for await (const { key } of consumer) {
      delivered++;
      waits.end(`the delivery of ${key}`);
    }
  };
  const repeat = async (what: string, meanPauseMs: number, call: () => Promise<unknown>): Promise<void> => {
    for (;;) {
      await cluster.sleep(random.between(0, 2 * meanPauseMs));
      waits.begin(what);
      await call().catch((error: unknown) => waits.fail(what, error));
      waits.end(what);
    }
  };

  consumer.subscribe(ORDERS);
  committer.assign([{ topic: QUIET, partition: 0 }]);
  consume().catch((error: unknown) => waits.fail('the consumer', error));
  await Promise.all([
    ...PARTITIONS.map((partition) => producer.send({ topic: ORDERS, partition, value: 'first' })),
    transactional.initTransactions().then(transact),
    commit(),
    cluster.until('the first records are delivered', () => delivered === PARTITIONS.length),
  ]);
  for (const partition of PARTITIONS)
    void repeat(`a send to ${ORDERS}-${partition}`, pauseMs, () => send(partition));
  void repeat('a transaction', 600, transact);
  void repeat('an offset commit', 400, commit);
}
