import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  cooperativeStickyAssignor,
  stickyAssignor,
} from '../../../../../../src/clients/kafka/consumer/assignors/sticky.ts';
import { Units } from '../../../../../../src/clients/kafka/consumer/assignors/sticky-input.ts';

for (const assignor of [stickyAssignor(), cooperativeStickyAssignor()]) {
  it(`${assignor.name} gives no partition to a member whose subscription is empty`, () => {
    const topics = new Map([['t', [0, 1].map((partition) => ({ partition, replicaRacks: [] }))]]);
    const fresh = {
      groupInstanceId: null,
      userData: null,
      ownedPartitions: [],
      generationId: -1,
      rackId: null,
    };
    for (const idle of ['a', 'b']) {
      const members = ['a', 'b'].map((memberId) => ({
        memberId,
        topics: memberId === idle ? [] : ['t'],
        ...fresh,
      }));
      const shares = assignor.assign({ topics, members });
      for (const { memberId } of members)
        assert.equal(shares.get(memberId)?.partitions.length, memberId === idle ? 0 : 2);
    }
  });
}

it('a sticky assignor looks up each partition only a few times when subscriptions differ', (t) => {
  const partitions = Array.from({ length: 60 }, (_, partition) => ({ partition, replicaRacks: [] }));
  const topics = new Map([
    ['t', partitions],
    ['u', partitions.slice(0, 2)],
  ]);
  const ownedPartitions = partitions.map(({ partition }) => ({ topic: 't', partition }));
  const common = { groupInstanceId: null, userData: null, generationId: 1, rackId: null };
  const members = [
    { ...common, memberId: 'old', topics: ['t'], ownedPartitions },
    { ...common, memberId: 'new', topics: ['t', 'u'], ownedPartitions: [] },
  ];
  const lookups = t.mock.method(Units.prototype, 'of').mock;
  const shares = cooperativeStickyAssignor().assign({ topics, members });
  assert.equal(shares.get('old')?.partitions.length, 31);
  assert.ok(lookups.callCount() <= 3 * partitions.length, `${lookups.callCount()} lookups`);
});
