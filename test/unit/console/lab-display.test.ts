import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  fitted,
  lagOf,
  leaderOf,
  referToPartitions,
  voteText,
  waitsOfProducer,
  withOnly,
  znodeTree,
} from '../../../src/console/api/lab-display.ts';
import type { LabGroup, LabKeeper, LabPicture, LabWait } from '../../../src/console/api/lab-picture.ts';

const group: LabGroup = {
  id: 'g',
  storage: 'kafka',
  state: 'stable',
  waits: [],
  members: ['ann', 'bo', 'idle'],
  offsets: [
    { topic: 'a', partition: 0, owner: 'ann', committed: 7 },
    { topic: 'b', partition: 0, owner: 'bo', committed: null },
  ],
};

function shown(topic: string, consumers: object[] = []) {
  const partitions = group.offsets.map((offset) => ({ ...offset, highWatermark: 10, replicas: [] }));
  const whole = { groups: [group], producers: [], consumers, partitions } as unknown as LabPicture;
  const picture = withOnly(whole, topic);
  return picture.groups.map((each) => ({ ...each, lag: lagOf(each, picture) }))[0];
}

describe("the lab's picture", () => {
  it('shows no lag for an outside group that has not committed', () => {
    assert.equal(shown('a')?.lag, 3);
    assert.equal(shown('b')?.lag, undefined);
    assert.equal(shown('b', [{ group: 'g', topic: 'b' }])?.lag, 10);
  });

  it('leaves out members that read only other topics', () => {
    assert.deepEqual(shown('a')?.members, ['ann', 'idle']);
  });

  it("keeps a group's state after one of its topics is deleted", () => {
    assert.equal(shown('deleted', [{ group: 'g', topic: 'deleted' }])?.state, 'stable');
  });

  it('blames neither the ISR nor an isolated old leader for the wait of a producer with acks=1', () => {
    const causes = (cause: string, isPaused: boolean) => {
      const partitions = [
        { topic: 'a', waits: [{ cause }, { cause: 'noController' }, { cause: 'oldLeader', broker: 1 }] },
      ];
      const picture = { partitions, brokers: [{ id: 1, isPaused }] } as unknown as LabPicture;
      return waitsOfProducer({ topic: 'a', acks: 1 }, picture).map((wait) => wait.cause);
    };
    assert.deepEqual(causes('minIsr', true), ['oldLeader']);
    assert.deepEqual(causes('followers', false), []);
    assert.deepEqual(causes('noLeader', false), ['noLeader', 'noController']);
  });

  it('writes a vote as epoch, zxid and id, and a zxid as epoch and counter', () => {
    assert.equal(voteText({ epoch: 3, zxid: '0x20000001a', id: 5 }), '(3, 2:26, 5)');
  });

  it('puts a znode below its nearest listed ancestor, and not below a name that it starts with', () => {
    const znodes = ['/a', '/a/b/c', '/ab'].map((path) => ({
      path,
      exists: true,
      data: '',
      owner: null,
      watchers: [],
    }));
    const names = znodeTree(znodes).map(({ name, children }) => [name, ...children.map((each) => each.name)]);
    assert.deepEqual(names, [['/a', 'b/c'], ['/ab']]);
  });

  it('gives numbered keys different labels', () => {
    const labels = ['key1', 'key2', 'user-12', '用户1', 'A1', 'hana', '12345'].map((key) => fitted(key, 3));
    assert.deepEqual(labels, ['ke1', 'ke2', 'u12', '用1', 'A1', 'ha…', '12…']);
  });

  it('shows a label whole if it fits, and otherwise marks it as shortened', () => {
    const labels = ['paid', 'shipped', '已付', '已付款'].map((value) => fitted(value, 4));
    assert.deepEqual(labels, ['paid', 'shi…', '已付', '已…']);
  });
});

describe('the waits of a producer or a group', () => {
  const leader: LabWait = { cause: 'leaderSession', broker: 1 };
  const followers: LabWait = { cause: 'followers', brokers: [1] };
  const controller: LabWait = { cause: 'noController' };
  const oldLeader: LabWait = { cause: 'oldLeader', broker: 2 };
  const partitions = [[], [leader, oldLeader], [followers, controller], [followers, controller]].map(
    (waits, partition) => ({ topic: 'a', partition, waits }),
  );

  it('refer to the first partition that shows each cause', () => {
    assert.deepEqual(
      referToPartitions(
        partitions.flatMap(({ waits }): LabWait[] => waits),
        partitions,
      ),
      {
        remaining: [oldLeader],
        partitionNames: ['a-1', 'a-2'],
      },
    );
  });

  it('do not refer to a partition that also has another cause', () => {
    const waits: LabWait[] = [{ cause: 'coordinator' }, { cause: 'noLeader', isr: [1] }, controller];
    assert.deepEqual(referToPartitions(waits, partitions), { remaining: waits, partitionNames: [] });
  });
});

it('of two servers that believe that they lead, the one with more votes is the leader', () => {
  const keeper = (id: number, state: string, votedFor: number) =>
    ({ id, isReplaced: false, peer: { state, vote: { id: votedFor } } }) as LabKeeper;
  assert.equal(
    leaderOf([keeper(1, 'FOLLOWING', 3), keeper(2, 'LEADING', 2), keeper(3, 'LEADING', 3)])?.id,
    3,
  );
});
