import assert from 'node:assert/strict';
import type { LabServerName, ServerAction } from '../../src/console/api/lab.ts';
import type { LabPicture } from '../../src/console/api/lab-picture.ts';
import {
  INTRODUCTION_STEPS,
  type IntroductionStep,
  type LessonAction,
  type LessonId,
  type Missing,
} from '../../src/console/api/lessons.ts';
import { until } from '../../tools/until.ts';
import type { ConsoleCaller } from './console.ts';

export type Moment =
  | IntroductionStep
  | 'twoVotes'
  | 'twoAcks'
  | 'missedWrite'
  | 'countdown'
  | 'firedWatches'
  | 'deliveries'
  | 'behind'
  | 'queue'
  | 'isolated'
  | 'truncated'
  | 'owners'
  | 'lag'
  | 'deleted'
  | 'compacted';

/** Takes lessons, through the lab's calls or through its page. */
export interface Learner {
  /** Only for looking at the cluster, and for short skips. */
  readonly caller: Pick<ConsoleCaller, 'call'>;
  control(action: ServerAction, role: LabServerName['role'], id: number): Promise<unknown>;
  act(action: LessonAction): Promise<unknown>;
  addConsumer(group: string): Promise<unknown>;
  setSpeed(client: string, perSecond: number): Promise<unknown>;
  /** Called where the picture should show what the lesson is about. */
  observe?(moment: Moment): Promise<void>;
  skip(): Promise<unknown>;
  /** Whether to skip all timeouts before each step too, which takes much longer. */
  readonly waitsBeforeSteps: boolean;
  /** Returns null if the check passes. */
  check(): Promise<Missing | null>;
}

export const PLANTED = '<img id="planted">';

const pictureOf = async ({ caller }: Learner) => (await caller.call('lab.picture', {})).picture;

async function controllerOf(learner: Learner): Promise<number> {
  return (await pictureOf(learner)).brokers.find(({ isController }) => isController)?.id ?? assert.fail();
}

async function untilShown(learner: Learner, what: string, isShown: (picture: LabPicture) => boolean) {
  await until(what, async () => {
    if (isShown(await pictureOf(learner))) return true;
    await learner.caller.call('lab.skip', { ms: 500 });
    return false;
  });
}

const untilMode = (learner: Learner, id: number, mode: string) =>
  untilShown(learner, `server ${id} is a ${mode}`, ({ keepers }) =>
    new RegExp(mode).test(`${keepers[id - 1]?.mode}`),
  );

/** Skips time in short steps until the check finds this missing, or passes for null. */
async function reaches(learner: Learner, missing: Missing | null): Promise<void> {
  await until(`the check gives ${missing}`, async () => {
    if ((await learner.check()) === missing) return true;
    await learner.caller.call('lab.skip', { ms: 2000 });
    return false;
  });
}

/** The check fails for the same reason after all timeouts, so time alone does not replace the next step. */
async function staysAt(learner: Learner, missing: Missing): Promise<void> {
  await reaches(learner, missing);
  if (!learner.waitsBeforeSteps) return;
  await learner.skip();
  assert.equal(await learner.check(), missing);
}

/** The steps of each lesson, after its start. The check must fail before each step, and pass after the last. */
export const LESSON_STEPS: Record<LessonId, (learner: Learner) => Promise<void>> = {
  async introduction(learner) {
    for (const step of INTRODUCTION_STEPS) {
      // The page offers the check only after the last step.
      assert.deepEqual(await learner.caller.call('lab.checkLesson', { lesson: 'introduction' }), {
        missing: 'steps',
      });
      await learner.act('nextStep');
      await learner.observe?.(step);
    }
    assert.equal(await learner.check(), null);
  },
  async election(learner) {
    await learner.control('restart', 'zookeeper', 1);
    await staysAt(learner, 'firstLeader');
    await learner.control('restart', 'zookeeper', 2);
    await reaches(learner, 'nextLeader');
    await learner.control('restart', 'zookeeper', 3);
    await staysAt(learner, 'nextLeader');
    await untilMode(learner, 3, 'follower');
    await learner.control('kill', 'zookeeper', 2);
    await reaches(learner, null);
  },
  async fiveServers(learner) {
    await learner.act('startNext');
    await learner.act('startNext');
    await staysAt(learner, 'threeServers');
    await learner.observe?.('twoVotes');
    await learner.act('startNext');
    await staysAt(learner, 'lateServers');
    await learner.act('startNext');
    await learner.act('startNext');
    await reaches(learner, null);
  },
  async write(learner) {
    await learner.act('sendWrite');
    await learner.caller.call('lab.skip', { ms: 1000 });
    await staysAt(learner, 'writeWithThree');
    for (const id of [4, 5]) await learner.control('pause', 'zookeeper', id);
    await learner.act('sendWrite');
    await staysAt(learner, 'waitingWrite');
    await learner.control('pause', 'zookeeper', 2);
    await learner.act('sendWrite');
    await staysAt(learner, 'thirdAck');
    await learner.observe?.('twoAcks');
    await learner.control('resume', 'zookeeper', 4);
    await reaches(learner, null);
  },
  async fiveZxids(learner) {
    await staysAt(learner, 'twoFailures');
    await learner.observe?.('missedWrite');
    for (const id of [5, 3]) await learner.control('kill', 'zookeeper', id);
    await staysAt(learner, 'thirdVote');
    await learner.control('heal', 'zookeeper', 4);
    await reaches(learner, null);
  },
  async queue(learner) {
    assert.equal(await learner.check(), 'records');
    await learner.act('send');
    await learner.addConsumer('audit');
    await staysAt(learner, 'subscribers');
    await learner.addConsumer('email');
    await reaches(learner, null);
    await learner.observe?.('deliveries');
  },
  async majority(learner) {
    await learner.act('write');
    await staysAt(learner, 'writeWithTwo');
    await learner.control('kill', 'zookeeper', 1);
    await untilMode(learner, 2, '(leader|follower)');
    await learner.act('write');
    assert.equal(await learner.check(), 'failedWrite');
    await learner.control('kill', 'zookeeper', 2);
    await learner.act('write');
    await staysAt(learner, 'quorum');
    await learner.control('restart', 'zookeeper', 1);
    await reaches(learner, null);
  },
  async zxid(learner) {
    await learner.act('write');
    await learner.control('kill', 'zookeeper', 3);
    await staysAt(learner, 'writeWithTwo');
    await learner.act('write');
    await learner.observe?.('behind');
    await staysAt(learner, 'zxidElection');
    await learner.control('kill', 'zookeeper', 2);
    await staysAt(learner, 'zxidElection');
    await learner.control('restart', 'zookeeper', 3);
    await reaches(learner, null);
  },
  async lock(learner) {
    await learner.observe?.('queue');
    await staysAt(learner, 'release');
    await learner.act('releaseLock');
    await staysAt(learner, 'waiterExpiry');
    await learner.act('killWaiter');
    await learner.skip();
    await staysAt(learner, 'holderExpiry');
    await learner.act('killHolder');
    await learner.skip();
    await reaches(learner, null);
  },
  async master(learner) {
    await staysAt(learner, 'masterExpiry');
    await learner.act('killMaster');
    assert.equal(await learner.check(), 'masterExpiry');
    await learner.observe?.('countdown');
    await learner.skip();
    await reaches(learner, null);
    await learner.observe?.('firedWatches');
  },
  async znodes(learner) {
    assert.equal(await learner.check(), 'topic');
    await learner.act('createTopic');
    await staysAt(learner, 'lostBroker');
    await learner.control('kill', 'broker', 2);
    await learner.skip();
    await reaches(learner, null);
  },
  async failover(learner) {
    await staysAt(learner, 'controllerExpiry');
    await learner.control('kill', 'broker', await controllerOf(learner));
    await learner.skip();
    await reaches(learner, null);
  },
  async acks(learner) {
    await staysAt(learner, 'leaderChange');
    const leader = (await pictureOf(learner)).partitions[0]?.leader ?? assert.fail();
    await learner.control('isolate', 'broker', leader);
    await learner.act('send');
    await learner.observe?.('isolated');
    await learner.skip();
    await staysAt(learner, 'truncation');
    await learner.control('heal', 'broker', leader);
    await reaches(learner, null);
    await learner.observe?.('truncated');
  },
  async keys(learner) {
    assert.equal(await learner.check(), 'records');
    await learner.act('send');
    assert.equal(await learner.check(), 'partition');
    await learner.act('addPartition');
    assert.equal(await learner.check(), 'movedKey');
    await learner.act('send');
    assert.equal(await learner.check(), null);
  },
  async groups(learner) {
    await staysAt(learner, 'rebalance');
    await learner.addConsumer('billing');
    await staysAt(learner, 'secondGroup');
    await learner.addConsumer(PLANTED);
    await reaches(learner, null);
  },
  async offsets(learner) {
    await staysAt(learner, 'commits');
    await learner.act('send');
    await learner.caller.call('lab.skip', { ms: 4000 });
    await staysAt(learner, 'secondOwner');
    await learner.act('addMember');
    await learner.observe?.('owners');
    await staysAt(learner, 'stoppedMembers');
    await learner.act('stopMembers');
    await reaches(learner, null);
  },
  async peak(learner) {
    await staysAt(learner, 'peak');
    await learner.setSpeed('checkout', 20);
    await staysAt(learner, 'recovery');
    await learner.observe?.('lag');
    await learner.setSpeed('checkout', 2);
    if (learner.waitsBeforeSteps) await learner.caller.call('lab.skip', { ms: 50_000 });
    await reaches(learner, null);
  },
  async retention(learner) {
    assert.equal(await learner.check(), 'records');
    await learner.act('send');
    await staysAt(learner, 'sizeLimit');
    await learner.act('limitSize');
    await learner.caller.call('lab.skip', { ms: 10_000 });
    await reaches(learner, null);
    await learner.observe?.('deleted');
  },
  async compaction(learner) {
    assert.equal(await learner.check(), 'records');
    await learner.act('send');
    await staysAt(learner, 'compactPolicy');
    await learner.act('compact');
    await learner.skip();
    await reaches(learner, null);
    await learner.observe?.('compacted');
  },
};
