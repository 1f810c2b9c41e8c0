import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type Commit,
  CommittedOffsets,
} from '../../../../../../src/clients/kafka/consumer/group/committed-offsets.ts';
import { ErrorCode } from '../../../../../../src/wire/kafka/errors.ts';
import { ConsumerBed, place } from '../../../../../support/kafka/manual/consumer-bed.ts';
import { DISCONNECTED, TOPIC_IDS } from '../../../../../support/kafka/manual/manual-brokers.ts';
import { states, watch } from '../../../../../support/kafka/manual/outcome.ts';
import { Metadata, OffsetCommit, OffsetFetch } from '../../../../../support/kafka/pairs.ts';

class OffsetsBed extends ConsumerBed {
  identity = { groupId: 'g', memberId: 'm', generationId: 1, groupInstanceId: null };
  readonly refusals: number[] = [];
  readonly offsets: CommittedOffsets;

  constructor(hasEpochs = false) {
    super();
    this.offsets = new CommittedOffsets({
      cluster: this.cluster,
      groupId: 'g',
      hasEpochs,
      identity: () => this.identity,
      settled: async () => this.identity,
      refused: (code) => this.refusals.push(code),
    });
  }

  async commit(partition: number, offset: number, rest: Partial<Commit> = {}) {
    const done = watch(
      this.offsets.commit(
        new Map([[`t-${partition}`, { ...place(partition), offset, isValid: () => true, ...rest }]]),
      ),
    );
    await this.advance();
    return done;
  }
}

describe('a commit', () => {
  it('waits for the one in flight, is merged with others, and fails only for its own partitions', async () => {
    const bed = new OffsetsBed();
    const done = [
      await bed.commit(0, 1),
      await bed.commit(0, 2),
      await bed.commit(0, 3),
      await bed.commit(1, 4),
    ];
    await bed.answerCommit(0);
    await bed.commit(0, 5);
    assert.deepEqual(bed.commits, ['0@3', '1@4']);
    await bed.answerCommit(0, ErrorCode.OFFSET_METADATA_TOO_LARGE);
    assert.deepEqual(states(...done), ['resolved', 'resolved', 'resolved', 'OFFSET_METADATA_TOO_LARGE']);
  });

  for (const [error, hasEpochs, attempts, refusals] of [
    ['ILLEGAL_GENERATION', false, 1, 1],
    ['UNKNOWN_MEMBER_ID', true, 1, 1],
    ['STALE_MEMBER_EPOCH', false, 1, 0],
    ['STALE_MEMBER_EPOCH', true, 'more', 0],
    ['NOT_COORDINATOR', false, 'more', 0],
    ['UNKNOWN_TOPIC_OR_PARTITION', false, 3, 0],
    ['GROUP_AUTHORIZATION_FAILED', false, 1, 0],
  ] as const) {
    it(`has ${attempts} attempts for ${error} ${hasEpochs ? 'with' : 'without'} member epochs`, async () => {
      const bed = new OffsetsBed(hasEpochs);
      const done = await bed.commit(0, 1);
      for (let left = attempts === 'more' ? 4 : attempts; left > 0; left--) {
        await bed.answerCommit(ErrorCode[error]);
        await bed.advance(1000);
      }
      assert.deepEqual(
        [done.state, bed.refusals.length],
        [attempts === 'more' ? 'pending' : error, refusals],
      );
    });
  }

  for (const [topicId, respondedAtMs, lookups, commits] of [
    [TOPIC_IDS.t, -1000, 0, ['0@1']],
    [TOPIC_IDS.t, -1001, 1, ['0@1']],
    [TOPIC_IDS.other, 0, 1, []],
  ] as const) {
    it(`checks its topic id ${lookups} times ${-respondedAtMs} ms after a fetch, and sends [${commits}]`, async () => {
      const bed = await new OffsetsBed().assign();
      const done = await bed.commit(0, 1, { topicId, respondedAtMs });
      assert.deepEqual([bed.lookups.length, bed.commits], [lookups, commits]);
      if (commits.length > 0) await bed.answerCommit(0);
      assert.equal(done.value?.length, commits.length);
    });
  }

  it('checks its topic id before a retry', async () => {
    const bed = await new OffsetsBed().assign();
    await bed.commit(0, 1, { topicId: TOPIC_IDS.t, respondedAtMs: 0 });
    await bed.next(OffsetCommit).respond(DISCONNECTED);
    await bed.advance(100);
    assert.deepEqual(bed.lookups, ['t']);
  });

  for (const [generationId, sent] of [
    [2, 2],
    [0, 0],
    [-1, 1],
  ] as const) {
    it(`uses generation ${sent} if it changes from 1 to ${generationId} during that check`, async () => {
      const bed = new OffsetsBed();
      bed.holdsMetadata = true;
      await bed.commit(0, 1, { topicId: TOPIC_IDS.t });
      bed.holdsMetadata = false;
      bed.identity = { ...bed.identity, generationId };
      await bed.next(Metadata).respond(bed.metadata());
      assert.equal(bed.next(OffsetCommit).body.generationIdOrMemberEpoch, sent);
    });
  }

  it('of nothing succeeds without a membership', async () => {
    const notCalled = () => assert.fail();
    const offsets = new CommittedOffsets({
      cluster: new ConsumerBed().cluster,
      groupId: 'g',
      hasEpochs: false,
      identity: notCalled,
      settled: notCalled,
      refused: notCalled,
    });
    assert.deepEqual(await offsets.commit(new Map()), []);
  });
});

describe('a fetch of committed offsets', () => {
  for (const [version, hasEpochs, memberId, requireStable, sentId] of [
    [6, true, 'm', false, undefined],
    [7, true, 'm', true, undefined],
    [8, true, 'm', true, null],
    [9, true, 'm', true, 'm'],
    [9, false, 'm', true, null],
    [9, true, '', true, null],
  ] as const) {
    it(`of member '${memberId}' in version ${version} ${hasEpochs ? 'with' : 'without'} epochs sends the id ${sentId}`, () => {
      const bed = new OffsetsBed(hasEpochs);
      bed.identity.memberId = memberId;
      bed.maxVersions.set(OffsetFetch.request, version);
      void bed.offsets.fetch([place(0)]);
      const { body } = bed.next(OffsetFetch);
      assert.deepEqual([body.requireStable, body.groups[0]?.memberId], [requireStable, sentId]);
    });
  }

  it('waits for stable offsets, and omits negative ones', async () => {
    const bed = new OffsetsBed(true);
    const found = watch(bed.offsets.fetch([0, 1, 2].map(place)));
    await bed.answerOffsetFetch({ errorCode: ErrorCode.UNSTABLE_OFFSET_COMMIT });
    await bed.advance(100);
    await bed.answerOffsetFetch({ committedOffset: 0 }, { committedOffset: -1 }, { committedOffset: -2 });
    assert.deepEqual([...(found.value?.keys() ?? [])], ['t-0']);
  });
});
