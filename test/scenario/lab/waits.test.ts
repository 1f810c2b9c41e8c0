import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { ServerAction } from '../../../src/console/api/lab.ts';
import { waitsOfProducer } from '../../../src/console/api/lab-display.ts';
import type { LabWait } from '../../../src/console/api/lab-picture.ts';
import type { EventFilter } from '../../../src/console/api/timeline.ts';
import { openSimulatedLab } from '../../support/simulated-lab.ts';

let lab: Awaited<ReturnType<typeof openSimulatedLab>>;
before(async () => {
  lab = await openSimulatedLab();
});
after(() => lab.close());

const picture = () => lab.lab.cluster.pictures.take();
const orders = () => picture().partitions.filter(({ topic }) => topic === 'orders');
const groupWaits = () => picture().groups[0]?.waits ?? assert.fail();
const causes = (waits: readonly LabWait[]) => [...new Set(waits.map(({ cause }) => cause))].sort();
const producerCauses = (acks: 1 | 'all') => causes(waitsOfProducer({ topic: 'orders', acks }, picture()));
const control = (action: ServerAction, role: 'broker' | 'zookeeper', id: number) =>
  lab.call('lab.control', { action, role, id });
const skip = () => lab.call('lab.skip', {});

describe("the lab's picture, as one cluster loses more and more of its parts", () => {
  let controller: number, first: number, second: number;

  it('has no wait while the cluster is healthy', async () => {
    await lab.advance(8000);
    assert.deepEqual([picture().ensembleWaits, producerCauses('all'), groupWaits()], [[], [], []]);
    controller = picture().brokers.find(({ isController }) => isController)?.id ?? assert.fail();
    [first = 0, second = 0] = [1, 2, 3].filter((id) => id !== controller);
  });

  it("counts down a killed consumer's session, and names it as the member that a rebalance waits for", async () => {
    await lab.call('lab.removeConsumer', { name: 'consumer-1', kill: true });
    assert.deepEqual(causes(groupWaits()), ['memberSession']);
    await lab.call('lab.addConsumer', {});
    await lab.advance(5000);
    const [rebalance, session] = groupWaits();
    assert.deepEqual(rebalance, { cause: 'rebalance', members: ['consumer-1'] });
    assert.ok(session?.cause === 'memberSession');
    await lab.advance(Math.round(session.remainingMs) - 100);
    assert.equal(groupWaits().length, 2);
    await lab.advance(2000);
    assert.deepEqual(groupWaits(), []);
  });

  it('says that an isolated broker delays acks=all, but not acks=1', async () => {
    await control('isolate', 'broker', first);
    assert.deepEqual([producerCauses('all'), producerCauses(1)], [['followers', 'leaderIsolated'], []]);
    await skip();
    assert.deepEqual([producerCauses('all'), producerCauses(1)], [['oldLeader'], []]);
    await control('kill', 'broker', first);
    assert.deepEqual(producerCauses('all'), []);
  });

  it('names a killed broker that is still a leader or in an ISR', async () => {
    await control('kill', 'broker', second);
    for (const { leader, waits } of orders())
      assert.deepEqual(waits, [
        leader === second
          ? { cause: 'leaderSession', broker: second }
          : { cause: 'followers', brokers: [second] },
      ]);
    assert.deepEqual(producerCauses(1), ['leaderSession']);
    assert.equal(groupWaits()[0]?.cause, 'coordinator');
  });

  it('names min.insync.replicas at the partitions and at a producer with acks=all', async () => {
    await skip();
    assert.deepEqual(
      orders().map(({ waits }) => waits),
      Array(3).fill([{ cause: 'minIsr', inSync: 1, required: 2, replicas: 3 }]),
    );
    assert.deepEqual([producerCauses('all'), producerCauses(1)], [['minIsr'], []]);
  });

  it('says that there is no leader and no controller after the last broker is killed', async () => {
    await control('kill', 'broker', controller);
    await skip();
    assert.deepEqual(orders()[0]?.waits, [
      { cause: 'noLeader', isr: [controller] },
      { cause: 'noController' },
    ]);
    assert.deepEqual(causes(groupWaits()), ['coordinator']);
  });

  it('tells an unreachable ZooKeeper leader, an election and a missing quorum apart', async () => {
    const server = picture().keepers.find(({ mode }) => mode === 'leader')?.id ?? assert.fail();
    await control('pause', 'zookeeper', server);
    assert.deepEqual(picture().ensembleWaits, [{ cause: 'syncLimit', server }]);
    await control('kill', 'zookeeper', server);
    assert.deepEqual(picture().ensembleWaits, [{ cause: 'election' }]);
    await control('kill', 'zookeeper', (server % 3) + 1);
    assert.deepEqual(picture().ensembleWaits, [{ cause: 'noQuorum', available: 1, required: 2 }]);
    assert.deepEqual(producerCauses(1), ['noLeader', 'noQuorum']);
  });
});

it('withInternal decides on the events of internal topics, also beside amongTopics', async () => {
  const internal = ['__consumer_offsets', '__share_group_state', '__transaction_state'];
  const topicsOf = async (given: EventFilter) => {
    const filter = { kind: 'topics', ...given } as const;
    const { page } = await lab.call('timeline', { filter });
    const bursts = await Promise.all(
      page.rows.map(({ at }) => lab.call('timeline.burst', { filter, of: at })),
    );
    const events = bursts.flatMap(({ rows }) => rows);
    return [...new Set(events.flatMap((event) => ('topic' in event ? event.topic : [])))].sort();
  };
  assert.deepEqual(await topicsOf({}), [...internal, 'clicks', 'orders']);
  assert.deepEqual(await topicsOf({ withInternal: false }), ['clicks', 'orders']);
  assert.deepEqual(await topicsOf({ withInternal: true, amongTopics: ['orders'] }), [...internal, 'orders']);
});
