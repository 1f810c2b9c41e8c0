import assert from 'node:assert/strict';
import { assignment, controllerScenario, someTopicId } from '../../support/kafka/controller-scenario.ts';

controllerScenario(
  'a topic of several slices is made, taken over and deleted, and never seen in part',
  async ({ cluster, sim }) => {
    await cluster.start(1);
    const { metadata, stores, replicas } = await cluster.start(2);
    await sim.advance(1000);
    const sizes = new Set<number>();
    metadata.listen((image) => sizes.add(image.topic('wide')?.partitions.size ?? 0));
    const leaders = () => [...replicas.values()].map(({ leader }) => leader);
    const partitions = assignment(...Array.from({ length: 900 }, () => [1, 2]));
    await stores.topics.create('wide', { topicId: someTopicId, partitions });
    await sim.advance(1000);
    assert.deepEqual(leaders(), new Array(900).fill(1));
    await cluster.kill(1);
    await sim.advance(1000);
    assert.deepEqual(leaders(), new Array(900).fill(2));
    await cluster.start(1);
    await stores.topics.requestDeletion('wide');
    await sim.advance(1000);
    assert.deepEqual([leaders(), await stores.topics.topics(), [...sizes]], [[], [], [900, 0]]);
  },
);
