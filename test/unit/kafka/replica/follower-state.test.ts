import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { offsetOnly } from '../../../../src/kafka/log/common/log-types.ts';
import { FollowerState } from '../../../../src/kafka/replica/partition/follower-state.ts';
import { itEach } from '../../../support/kafka/rule-tables.ts';

type Step = (follower: FollowerState) => void;

const fetches =
  (atMs: number, offset: number, leaderEndOffset: number): Step =>
  (follower) =>
    follower.record({ logEnd: offsetOnly(offset), logStartOffset: 1, atMs, leaderEndOffset, brokerEpoch: 7 });
const elected =
  (nowMs: number, leaderEndOffset: number, changes = {}): Step =>
  (follower) =>
    follower.reset({ nowMs, leaderEndOffset, isNewLeader: false, inSync: true, ...changes });
const NEVER = Number.NEGATIVE_INFINITY;

describe('a follower was last caught up', () => {
  itEach(
    (steps: Step[]) => {
      const follower = new FollowerState();
      for (const step of steps) step(follower);
      return follower.lastCaughtUpMs;
    },
    [
      ['at a fetch from the log end', [fetches(10, 5, 5)], 10],
      ['at the later of two such fetches', [fetches(20, 5, 5), fetches(10, 5, 5)], 20],
      [
        'at its previous fetch if it has reached the log end of then',
        [fetches(10, 2, 5), fetches(20, 5, 9)],
        10,
      ],
      ['never if it has not', [fetches(10, 2, 5), fetches(20, 4, 9)], NEVER],
      ['at an election that finds it in sync', [elected(30, 9)], 30],
      [
        'never after an election that finds it out of sync',
        [fetches(10, 5, 5), elected(30, 9, { inSync: false })],
        NEVER,
      ],
      [
        'not at a fetch from before a reelection',
        [fetches(10, 2, 5), elected(30, 9, { inSync: false }), fetches(40, 9, 12)],
        NEVER,
      ],
      [
        'not at a fetch that does not reach the log end of a reelection',
        [elected(30, 9), fetches(40, 2, 5), fetches(50, 5, 12)],
        30,
      ],
      [
        'not at a fetch from an earlier leadership',
        [fetches(10, 2, 5), elected(30, 9, { isNewLeader: true, inSync: false }), fetches(40, 9, 12)],
        NEVER,
      ],
      [
        'regardless of a longer log in an earlier leadership',
        [fetches(10, 2, 50), elected(30, 9, { isNewLeader: true }), fetches(40, 2, 9), fetches(50, 9, 12)],
        40,
      ],
    ],
  );
});

it("a new leader forgets a follower's offsets and broker epoch, and a reelected one keeps them", () => {
  const known = [true, false].map((isNewLeader) => {
    const follower = new FollowerState();
    fetches(10, 5, 5)(follower);
    elected(30, 9, { isNewLeader })(follower);
    return [follower.logEnd.messageOffset, follower.logStartOffset, follower.brokerEpoch];
  });
  assert.deepEqual(known, [
    [-1, -1, undefined],
    [5, 1, 7],
  ]);
});

describe('a repeated fetch from the log end', () => {
  itEach(
    (fetch: [offset: number, logStartOffset: number, brokerEpoch: number]) => {
      const follower = new FollowerState();
      fetches(10, 5, 5)(follower);
      return [follower.repeatAtLogEnd(...fetch, 900), follower.isCaughtUp(6, 1000, 100)];
    },
    [
      ['keeps an idle follower caught up when the next record arrives', [5, 1, 7], [true, true]],
      ['does not count with another offset', [4, 1, 7], [false, false]],
      ['does not count with another log start offset', [5, 2, 7], [false, false]],
      ['does not count in another broker epoch', [5, 1, 8], [false, false]],
    ],
  );
});
