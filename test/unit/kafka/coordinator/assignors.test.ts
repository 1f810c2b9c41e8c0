import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import type {
  Assignor,
  Candidate,
} from '../../../../src/kafka/coordinator/group/modern/assignors/assignor.ts';
import { rangeAssignor } from '../../../../src/kafka/coordinator/group/modern/assignors/range.ts';
import { simpleAssignor } from '../../../../src/kafka/coordinator/group/modern/assignors/simple.ts';
import { uniformAssignor } from '../../../../src/kafka/coordinator/group/modern/assignors/uniform.ts';
import { eachPartition, type Partitions } from '../../../../src/kafka/coordinator/group/state/partitions.ts';
import { seedRange, sweep } from '../../../support/seeds.ts';

const namesOf = (partitions: Partitions) => Array.from(eachPartition(partitions), (each) => each.join('-'));

interface Round {
  readonly members: readonly Candidate[];
  readonly targets: readonly string[][];
  /** The partitions that at least one member subscribes to. */
  readonly wanted: readonly string[];
}

/** Members come and go, and each round begins with the targets of the one before. */
function* rounds(assignor: Assignor, wantSame: boolean): Generator<Round> {
  for (const seed of sweep(seedRange(1, 100), 25)) {
    const random = new SimRandom(seed);
    const pick = (count: number) => random.bytes(2).readUInt16BE() % count;
    const topics = ['a', 'b', 'c', 'd'].slice(pick(4));
    const sizes = new Map(topics.map((topic) => [topic, Array.from({ length: 1 + pick(12) }, (_, i) => i)]));
    const everything = new Set(topics);
    let members: Candidate[] = [];
    for (let round = 0; round < 12; round++) {
      if (members.length > 1 && pick(3) === 0) members.splice(pick(members.length), 1);
      else {
        for (let more = pick(3); more >= 0; more--) {
          const own = wantSame ? everything : new Set(topics.filter(() => pick(2) === 0));
          members.push({ memberId: `m${round}.${more}`, instanceId: null, topics: own, previous: new Map() });
        }
      }
      const assignable = new Map(
        [...sizes].filter(([topic]) => members.some((each) => each.topics.has(topic))),
      );
      const targets = assignor(members, assignable);
      const wanted = [...assignable].flatMap(([topic, all]) =>
        all.map((partition) => `${topic}-${partition}`),
      );
      for (const [i, target] of targets.entries()) {
        for (const topic of target.keys())
          assert(members[i]?.topics.has(topic), 'nobody gets what it does not want');
      }
      yield { members, targets: targets.map(namesOf), wanted };
      members = members.map((member, i) => ({ ...member, previous: targets[i] ?? new Map() }));
    }
  }
}

const spread = (counts: readonly number[]) => Math.max(...counts) - Math.min(...counts);

describe('the uniform assignor', () => {
  it('balances members with the same subscription, and moves no partitions needlessly', () => {
    for (const { members, targets, wanted } of rounds(uniformAssignor, true)) {
      assert.deepEqual(targets.flat().sort(), wanted.toSorted());
      assert(spread(targets.map(({ length }) => length)) <= 1);
      for (const [i, target] of targets.entries()) {
        const before = namesOf(members[i]?.previous ?? new Map());
        const kept = before.filter((each) => target.includes(each));
        assert.equal(kept.length, Math.min(before.length, target.length));
      }
    }
  });

  it('leaves no partition with a member that has two more than another subscriber', () => {
    for (const { members, targets, wanted } of rounds(uniformAssignor, false)) {
      assert.deepEqual(targets.flat().sort(), wanted.toSorted());
      for (const target of targets) {
        for (const [i, other] of targets.entries()) {
          const isWanted = target.some((name) => members[i]?.topics.has(name.charAt(0)));
          assert(!isWanted || target.length <= other.length + 1, `${target} and ${other}`);
        }
      }
    }
  });
});

describe('the range assignor', () => {
  it('gives each partition to one member', () => {
    for (const { targets, wanted } of rounds(rangeAssignor, false))
      assert.deepEqual(targets.flat().sort(), wanted.toSorted());
  });

  it('gives the same ranges of all topics, to static members first', () => {
    const common = { topics: new Set(['a', 'b']), previous: new Map() };
    const members = [
      { memberId: 'x', instanceId: null, ...common },
      { memberId: 'y', instanceId: 'two', ...common },
      { memberId: 'z', instanceId: 'one', ...common },
    ];
    const assignable = new Map(['a', 'b'].map((topic) => [topic, [0, 1, 2, 3]]));
    assert.deepEqual(rangeAssignor(members, assignable).map(namesOf), [
      ['a-3', 'b-3'],
      ['a-2', 'b-2'],
      ['a-0', 'a-1', 'b-0', 'b-1'],
    ]);
  });
});

describe('the assignor of share groups', () => {
  for (const wantSame of [true, false]) {
    it(`has every partition read and every member at work, of ${wantSame ? 'the same' : 'different'} topics`, () => {
      for (const { members, targets, wanted } of rounds(simpleAssignor, wantSame)) {
        assert.deepEqual([...new Set(targets.flat())].sort(), wanted.toSorted());
        for (const [i, { topics }] of members.entries())
          assert.equal(targets[i]?.length === 0, topics.size === 0);
        if (!wantSame) continue;
        assert(spread(targets.map(({ length }) => length)) <= 1);
        assert(spread(wanted.map((name) => targets.filter((each) => each.includes(name)).length)) <= 1);
      }
    });
  }
});

describe('with previous targets that overlap, or name deleted partitions and topics that were left', () => {
  for (const [name, assignor] of Object.entries({ uniformAssignor, rangeAssignor, simpleAssignor })) {
    it(`${name} assigns exactly the existing partitions, to subscribers`, () => {
      for (const seed of sweep(seedRange(1, 300), 75)) {
        const random = new SimRandom(seed);
        const some = <T>(all: readonly T[]) => all.filter(() => random.chance(0.6));
        const [topics, numbers] = [
          ['a', 'b', 'c'],
          [0, 1, 2, 3, 4, 5, 6],
        ];
        const common = random.chance(0.5) ? new Set(some(topics)) : undefined;
        const members = Array.from({ length: 1 + random.below(6) }, (_, index) => ({
          memberId: `m${index}`,
          instanceId: null,
          topics: common ?? new Set(some(topics)),
          previous: new Map(some(topics).map((topic) => [topic, new Set(some(numbers))])),
        }));
        const wanted = topics.filter((topic) => members.some((member) => member.topics.has(topic)));
        const assignable = new Map(wanted.map((topic) => [topic, numbers.slice(0, 1 + random.below(6))]));
        const targets = assignor(members, assignable);
        const given = targets.flatMap(namesOf).sort();
        assert.deepEqual(
          assignor === simpleAssignor ? [...new Set(given)] : given,
          [...assignable].flatMap(([topic, all]) => all.map((partition) => `${topic}-${partition}`)),
          `seed ${seed}`,
        );
        for (const [index, target] of targets.entries()) {
          for (const topic of target.keys()) assert(members[index]?.topics.has(topic), `seed ${seed}`);
        }
        if (common !== undefined && assignor !== rangeAssignor)
          assert(spread(targets.map((target) => namesOf(target).length)) <= 1, `seed ${seed}`);
      }
    });
  }
});
