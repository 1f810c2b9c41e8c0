import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkReplicaFiles } from '../../../src/cli/doctor/replica-files.ts';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { overwriteDurably } from '../../support/damage-block.ts';
import { DamagedTopic } from '../../support/doctor/damaged-topic.ts';

/** Commits offsets 2 and 3, whose marker at offset 4 is partly erased on broker 1 before a crash. The producer then aborts offset 6. */
async function loseMarker(topic: DamagedTopic): Promise<void> {
  const { env } = topic.sim.host('producer');
  await using producer = new Producer(env, { ...topic.client, transactionalId: 'shop' });
  await using other = new Producer(env, topic.client);
  const send = async (by: Producer, key: string): Promise<void> => {
    const { offset } = await by.send({ topic: 'orders', partition: 0, key, value: key });
    if (key !== 'aborted') topic.acknowledged[0]?.set(offset, key);
  };
  await producer.initTransactions();
  await producer.transaction(() => send(producer, 'first').then(() => send(producer, 'second')));
  await topic.sim.advance(1000);
  const [, file] = topic.files(1, '.log')[0] ?? assert.fail();
  const markerEnd = file.size;
  await send(other, 'later');
  // A clean stop leaves no second copy in the journal.
  await topic.restart(1, () => overwriteDurably(file, markerEnd - 40, Buffer.alloc(40)));
  await topic.crash();
  await assert.rejects(
    producer.transaction(() => send(producer, 'aborted').then(() => Promise.reject(new Error('no')))),
  );
  await send(other, 'last');
}

async function reportOf(topic: DamagedTopic): Promise<string> {
  await using admin = topic.admin();
  return (await checkReplicaFiles(admin, [1])).map(({ message, remedy }) => `${message}: ${remedy}`).join();
}

const ORDERS = { topic: 'orders', partition: 0 };
const UNKNOWN =
  /\(offset 4; a transaction's outcome is unknown, .* stop at offset 2\).*move the stuck groups/;

it('consumers stop before a transaction with an unknown outcome, until they are moved past its marker', () =>
  new DamagedTopic({ replicas: [[1]], records: 2 }).filled(async (topic) => {
    await loseMarker(topic);
    assert.match(await reportOf(topic), UNKNOWN);
    assert.deepEqual(await topic.lostOffsets(), [2, 3, 5, 8]);
    const [finding] = await topic.doctor();
    assert.match(finding?.remedy ?? '', /group reset .* --to 5/);
    await using reader = new Consumer(topic.sim.host('reader').env, {
      ...topic.client,
      isolationLevel: 'read_uncommitted',
    });
    reader.assign([ORDERS]);
    reader.seek(ORDERS, 2);
    assert.deepEqual(
      (await reader.poll({ timeoutMs: 10_000 })).map(({ offset }) => offset),
      [2, 3],
    );
    assert.deepEqual(await topic.lostOffsets(() => 5), [2, 3]);
  }));

it('an intact replica restores a transaction with an unknown outcome', () =>
  new DamagedTopic({ replicas: [[1, 2]], records: 2 }).filled(async (topic) => {
    await loseMarker(topic);
    assert.match(await reportOf(topic), UNKNOWN);
    await topic.restart(1, () => topic.remove(1, 'orders-0'));
    await topic.until('it leads', async () => (await topic.partitions('orders'))[0]?.leader === 1);
    assert.deepEqual([await topic.lostOffsets(), await reportOf(topic)], [[], '']);
  }));
