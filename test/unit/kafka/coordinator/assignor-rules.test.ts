import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type {
  Assignor,
  Candidate,
} from '../../../../src/kafka/coordinator/group/modern/assignors/assignor.ts';
import { rangeAssignor } from '../../../../src/kafka/coordinator/group/modern/assignors/range.ts';
import { simpleAssignor } from '../../../../src/kafka/coordinator/group/modern/assignors/simple.ts';
import { uniformAssignor } from '../../../../src/kafka/coordinator/group/modern/assignors/uniform.ts';
import { listPartitions, partitionsOf } from '../../../../src/kafka/coordinator/group/state/partitions.ts';

const TOPICS = new Set(['t']);
const member = (memberId: string, previous: number[] = [], instanceId: string | null = null): Candidate => ({
  memberId,
  instanceId,
  topics: TOPICS,
  previous: partitionsOf([{ topicId: 't', partitions: previous }]),
});
const having = (...all: number[][]) => all.map((previous, index) => member(`m${index}`, previous));
const assign = (assignor: Assignor, members: Candidate[], length: number) =>
  assignor(members, new Map([['t', Array.from({ length }, (_, index) => index)]])).map((target) =>
    target.size === 0 ? 'none' : listPartitions(target)[0]?.partitions.join(),
  );

describe('the range assignor', () => {
  it('orders static members by instance id, then the others by member id, however they are listed', () => {
    const members = [member('z', [], 'one'), member('y', [], 'two'), member('a'), member('b')];
    for (const order of [
      [0, 1, 2, 3],
      [3, 2, 1, 0],
      [2, 0, 3, 1],
      [1, 3, 0, 2],
    ])
      assert.deepEqual(
        assign(
          rangeAssignor,
          order.flatMap((index) => members[index] ?? []),
          3,
        ),
        order.map((index) => ['0', '1', '2', 'none'][index]),
      );
  });
});

for (const [name, assignor] of [
  ['uniform', uniformAssignor],
  ['simple', simpleAssignor],
] as const) {
  describe(`the ${name} assignor`, () => {
    const cases: [string, Candidate[], number, string[]][] = [
      ['leaves an extra partition with its owner', having([0], [1, 2]), 3, ['0', '1,2']],
      ['gives a partition with two previous owners to one', having([0], [0]), 2, ['0', '1']],
      [
        'takes partitions from a member that no longer subscribes',
        [{ ...member('a', [0]), topics: new Set() }, member('b')],
        2,
        ['none', '0,1'],
      ],
      [
        'assigns no topic that has no subscriber',
        having([], []).map((each) => ({ ...each, topics: new Set() })),
        1,
        ['none', 'none'],
      ],
    ];
    for (const [rule, members, count, expected] of cases)
      it(rule, () => assert.deepEqual(assign(assignor, members, count), expected));

    it('balances across topics if all members have the same subscription', () => {
      const topics = new Set(['t', 'u']);
      const targets = assignor(
        having([], []).map((each) => ({ ...each, topics })),
        new Map([
          ['t', [0]],
          ['u', [0]],
        ]),
      );
      assert.deepEqual(
        targets.map((target) => [...target.keys()]),
        [['t'], ['u']],
      );
    });
  });
}
