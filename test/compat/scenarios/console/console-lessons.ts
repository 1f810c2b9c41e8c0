import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { ZooKeeperClient } from '../../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { LESSON_IDS, type LessonId, type Missing } from '../../../../src/console/api/lessons.ts';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import { until } from '../../../../tools/until.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import { LESSON_STEPS, type Learner, type Moment, PLANTED } from '../../../support/lesson-steps.ts';
import { type PageVisit, visitConsole } from '../../console/browser.ts';
import { labCallsOf, visitLabFile } from '../../console/lab-file.ts';
import { checkScreens, drawnKinds, watchFor, watchMessages } from '../../console/lab-stage.ts';
import type { Scenario } from '../../scenario.ts';

const LANGUAGES = ['en', 'zh'] as const;
type Language = (typeof LANGUAGES)[number];
const FOLDER = '.cache/console/lessons';
const SCREEN = { width: 1440, height: 800 };
const SCROLL_TO_TOP = "document.querySelector('.lab-main').scrollTo(0, 0)";

const LABELS = {
  start: ['Start the lesson', '开始本课'],
  nextStep: ['Next step', '下一步'],
  check: ['Check', '检查'],
  skip: ['Skip 25 s', '快进 25 秒'],
  addConsumer: ['Add a consumer', '添加消费者'],
  broker: ['broker', 'Broker'],
  zookeeper: ['ZooKeeper server', 'ZooKeeper 服务器'],
  kill: ['Kill', '杀死'],
  restart: ['Restart', '重启'],
  pause: ['Pause', '暂停'],
  resume: ['Resume', '恢复'],
  isolate: ['Isolate', '隔离'],
  heal: ['Heal', '解除隔离'],
  write: ['Write a znode', '写入 Znode'],
  startNext: ['Start the next server', '启动下一台服务器'],
  sendWrite: ['Send a write', '发送写请求'],
  killMaster: ['Kill the master', '杀死 Master'],
  createTopic: ['Create a topic', '创建主题'],
  send: ['Send records', '发送消息'],
  addPartition: ['Add a partition', '添加分区'],
  releaseLock: ['Release the lock', '释放锁'],
  killWaiter: ['Kill the next waiter', '杀死下一个等待者'],
  killHolder: ['Kill the holder', '杀死持有者'],
  addMember: ['Add to legacy', '向 legacy 添加消费者'],
  stopMembers: ['Stop legacy', '停止 legacy'],
  limitSize: ['Limit the size', '限制大小'],
  compact: ['Turn on compaction', '开启压实'],
} as const;

const EXPLAINED: Record<LessonId, readonly [RegExp, RegExp]> = {
  introduction: [/payments now has 10 records/, /payments 现在有 10 条消息/],
  election: [
    /Server 2 became the leader of epoch 1, because epoch and zxid were equal.*Server [13] became/s,
    /服务器 2 成为 epoch 1 的 Leader.*服务器 [13] 成为/s,
  ],
  fiveServers: [/Server 3 became the leader of epoch 1/, /服务器 3 成为 epoch 1 的 Leader/],
  write: [/fewer waited.*note-3\s+2\/5 → 3\/5/s, /等到第三台.*note-3\s+2\/5 → 3\/5/s],
  fiveZxids: [
    /Server 2 became.*\(1, 1:8, 2\).*\(1, 1:7, 4\)/s,
    /服务器 2 成为.*\(1, 1:8, 2\).*\(1, 1:7, 4\)/s,
  ],
  queue: [/each of the 6 records went to one consumer/, /6 条消息各交给了一个消费者/],
  majority: [
    /\/note-2\s+2\/3\s+acknowledged\s+yes\s+\/note-3\s+1\/3\s+CONNECTIONLOSS\s+no/,
    /2\/3\s+已确认\s+是.*CONNECTIONLOSS\s+否/s,
  ],
  zxid: [/Server 1 became.*highest zxid.*Server 3 has the higher id/s, /服务器 1 成为.*服务器 3 的 ID 更大/s],
  master: [/0x\w+ of worker-1 expired after 15 s.*notified worker-[23]/, /worker-1 的会话.*worker-[23] 收到/],
  lock: [/worker-4 was notified, but.*worker-4 was notified, and got/s, /worker-4 收到通知，获得了锁/],
  znodes: [/\/brokers\/ids\/2 was deleted.*admin/s, /\/brokers\/ids\/2 被删除/],
  failover: [/expired after 18 s.*controller of epoch 2.*orders-\d/s, /epoch 2 的控制器.*orders-\d/s],
  acks: [/acks=1 and lost: A2\..*acks=all and lost: none\./s, /丢失的消息：A2。.*丢失的消息：无。/s],
  keys: [/The key \w+ went to partition \d at first/, /键 \w+ 起初写入分区 \d/],
  groups: [/to consumer-3\..*<img id="planted">\s+consumer-4\s+0, 1, 2/s, /转给了 consumer-3/],
  offsets: [/Former owner.*legacy-2-0\s+(\d)\s+\1/s, /原持有者.*legacy-2-0\s+(\d)\s+\1/s],
  peak: [/lag grew to \d{3}.*Failed sends: 0/, /积压增长到 \d{3}.*发送失败：0/],
  retention: [/before offset 8.*gets 6 records/, /偏移量 8 之前.*读到 6 条/],
  compaction: [/Of 14 records, 6 remain/, /14 条消息中还剩 6 条/],
};

/** The messages that a reader sees without touching the speed. */
const DRAWN: Partial<Record<LessonId, readonly string[]>> = {
  introduction: ['produce', 'consumer-fetch', 'follower-fetch'],
  election: ['vote'],
  fiveServers: ['vote'],
  write: ['write', 'forward', 'proposal', 'ack', 'commit', 'reply'],
  majority: ['proposal', 'ack', 'vote'],
  zxid: ['proposal', 'vote'],
  fiveZxids: ['vote'],
  lock: ['write', 'watch'],
  failover: ['follower-fetch'],
  acks: ['produce', 'produce-ack', 'follower-fetch'],
  keys: ['produce'],
  queue: ['consumer-fetch'],
};
/** Longer than the interval of the sample producer. */
const WATCH_MS = 1200;
/** A healed broker needs a new ZooKeeper session before it fetches. */
const WATCH_HEAL_MS = 4000;
/** Longer than two intervals of the sample producer, because its next record may wait for the killed leader. */
const WATCH_KILLED_BROKER_MS = 2400;

/** The elements that the picture must show on the first screen, and their number. */
const SHOWN: Record<Moment, readonly [selector: string, count: number]> = {
  record: ['.lab-main :is(.lab-record, .lab-slot small, button, input):visible', 1],
  offsets: ['.lab-slot small:visible', 3],
  partitions: ['.lab-partition a:visible, .lab-groups:visible', 2],
  group: ['.lab-member:visible, .server[data-broker]:visible', 2],
  replicas: ['.replica[data-state="in-sync"], [data-keeper]:visible', 4],
  zookeeper: ['[data-znode^="/brokers/ids/"]:visible', 3],
  twoVotes: ['[data-keeper] [data-vote="(0, 0:0, 2)"]', 2],
  twoAcks: ['[data-write] [data-stage="acknowledged"]', 2],
  missedWrite: ['[data-write="1:8"] [data-stage="missing"]', 2],
  countdown: ['.lab-session[data-state="offline"]:has-text("worker-1")', 1],
  firedWatches: ['.lab-watches li:has-text("NodeDeleted")', 2],
  deliveries: ['.lab-deliveries .lab-record', 18],
  behind: ['[data-znode="/notes/note-2"]', 1],
  queue: ['[data-znode^="/lock/"]:has-text("worker-3")', 2],
  isolated: ['[data-partition] [data-record="uncommitted"]:has-text("A2")', 1],
  truncated: ['[data-partition] [data-record="truncated"]:has-text("A2")', 1],
  owners: ['[data-znode*="/owners/"]:has-text("legacy-2")', 1],
  lag: ['[data-group="billing"]', 1],
  deleted: ['[data-partition] [data-record="deleted"]', 8],
  compacted: ['[data-partition] [data-record="compacted"]', 8],
};

function inLanguage<T>(language: Language, [english, chinese]: readonly [T, T]): T {
  return language === 'en' ? english : chinese;
}

function learnerOf(visit: PageVisit, language: Language, folder: string) {
  const { page } = visit;
  const { caller, cause } = labCallsOf(visit);
  const label = (key: keyof typeof LABELS) => inLanguage<string>(language, LABELS[key]);
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const press = (name: string, call: string) => cause(call, () => button(name).click());
  let afterStep: ((watchMs: number) => Promise<void>) | undefined;
  const learner: Learner = {
    caller,
    // The checks do not depend on the language.
    waitsBeforeSteps: language === 'en',
    async control(action, role, id) {
      await press(`${label(action)} ${label(role)} ${id}`, 'control');
      if (action === 'heal') await afterStep?.(WATCH_HEAL_MS);
      else await afterStep?.(action === 'kill' && role === 'broker' ? WATCH_KILLED_BROKER_MS : WATCH_MS);
    },
    async act(action) {
      await press(label(action), 'actInLesson');
      if (action !== 'nextStep') await page.locator(`[data-outcome="${action}"]`).waitFor();
      await afterStep?.(WATCH_MS);
    },
    async addConsumer(group) {
      await page.locator('.lab-groups').getByRole('textbox').fill(group);
      await press(label('addConsumer'), 'addConsumer');
    },
    setSpeed: (client, perSecond) =>
      cause('setSpeed', () => page.locator(`[data-client="${client}"] select`).selectOption(`${perSecond}`)),
    async observe(moment) {
      const [selector, count] = SHOWN[moment];
      const shown = page.locator(selector);
      await until(`the picture has ${count} of ${selector}`, async () => (await shown.count()) === count);
      await page.evaluate(SCROLL_TO_TOP);
      await checkScreens(page, join(folder, `${language}-step-${moment}`));
      const box = await shown.last().boundingBox();
      assert.ok(box !== null && box.y + box.height <= SCREEN.height, `${selector} is off the screen`);
      if (moment !== 'record') return;
      // The audit at the end does not see the picture with hidden parts.
      await visit.look(`${language}-first-record`);
    },
    skip: () => press(label('skip'), 'skip'),
    async check() {
      await press(label('check'), 'checkLesson');
      return (await page
        .locator('[data-missing], .lesson-completed')
        .getAttribute('data-missing')) as Missing | null;
    },
  };
  const start = async (lesson: LessonId, watch?: typeof afterStep): Promise<void> => {
    afterStep = watch;
    await page.setViewportSize(SCREEN);
    await page.locator('.lessons').getByRole('combobox').selectOption(lesson);
    await press(label('start'), 'startLesson');
    await page.locator('.lesson-actions').waitFor();
  };
  return { ...learner, start };
}

/** Opens the lab in a language. */
async function learnerIn(visit: PageVisit, language: Language, folder: string) {
  const { page, url } = visit;
  await page.goto(url);
  if (language === 'zh') await page.getByRole('button', { name: '中文' }).click();
  const learner = learnerOf(visit, language, folder);
  const result = () => page.locator('.lesson-result').innerText();
  const complete = async (lesson: LessonId): Promise<void> => {
    await LESSON_STEPS[lesson](learner);
    assert.match(await result(), inLanguage(language, EXPLAINED[lesson]));
    await page.evaluate(SCROLL_TO_TOP);
  };
  return { ...learner, result, complete };
}

const fileLessons: Scenario = {
  name: 'lab file, lessons',
  shows:
    'Chromium completes every lesson from the file, offline and in both languages, with its messages drawn at the default speed and the stage in view on three screens; each check fails until its steps are taken',
  fullOnly: true,
  plan: { minutes: 7 },
  async run({ toolbox, say }) {
    const pattern = new RegExp(process.env['LAB_LESSONS'] ?? '');
    let completed = 0;
    for (const language of LANGUAGES) {
      const chosen = LESSON_IDS.filter((id) => pattern.test(`${language}-${id}`));
      if (chosen.length === 0) continue;
      await visitLabFile(toolbox, { pictures: 'lessons' }, async (visit) => {
        const learner = await learnerIn(visit, language, join(toolbox.root, FOLDER));
        // Lessons work in any order.
        for (const lesson of inLanguage(language, [chosen, chosen.toReversed()])) {
          say(`${language}-${lesson}`);
          const undrawn = async () => {
            const kinds = await drawnKinds(visit.page);
            return DRAWN[lesson]?.filter((kind) => !kinds.includes(kind)) ?? [];
          };
          await learner.start(lesson, async (watchMs) => {
            if ((await undrawn()).length > 0) await watchFor(visit.page, watchMs);
          });
          await watchMessages(visit.page);
          await learner.complete(lesson);
          assert.deepEqual(await undrawn(), [], `messages that ${lesson} did not draw`);
          await checkScreens(visit.page, join(toolbox.root, FOLDER, `${language}-${lesson}`));
          await visit.look(`${language}-${lesson}`);
          completed++;
        }
      });
    }
    assert.ok(completed > 0, 'LAB_LESSONS matches no lesson');
    return `${completed} lessons, ${FOLDER}`;
  },
};

const oneLesson: Scenario = {
  name: 'lab file, one lesson',
  shows: "the servers and clients run in Chromium, with the stand-ins for Node's modules",
  run: ({ toolbox }) =>
    visitLabFile(toolbox, { pictures: 'lessons' }, async (visit) => {
      const learner = await learnerIn(visit, 'en', join(toolbox.root, FOLDER));
      await learner.start('keys');
      // Slow motion would add 8 s.
      await visit.page.getByRole('checkbox', { name: 'Auto', exact: true }).uncheck();
      await learner.complete('keys');
      return 'the lesson on keys is completed';
    }),
};

async function takeLessonsWithOutsideClients(visit: PageVisit, folder: string): Promise<void> {
  const env = createNodeEnv({ logLevel: 'silent' });
  const learner = await learnerIn(visit, 'en', folder);
  const about = await learner.caller.call('about', {});

  await learner.start('znodes');
  const client = await ZooKeeperClient.connect(env, { connectString: `${about.zookeeperConnect}` });
  await client.create(`/${PLANTED}`).finally(() => client.close());
  await learner.complete('znodes');
  assert.match(await learner.result(), /<img id="planted">, admin/);
  await visit.look('live-znodes');

  await learner.start('groups');
  await learner.complete('groups');
  const bootstrapServers = `${about.bootstrapServers}`;
  await using outsider = new Consumer(env, { bootstrapServers, groupId: 'outside', clientId: PLANTED });
  outsider.subscribe('orders');
  await outsider.poll();
  await until('the check lists the outside client', async () => {
    await learner.check();
    return /outside\s+<img id="planted">/.test(await learner.result());
  });
  await visit.look('live-groups');
}

const liveLessons: Scenario = {
  name: 'console, lessons',
  shows: 'the lessons of streamkeeper lab show the znodes and groups of outside clients, as text',
  fullOnly: true,
  async run({ toolbox }) {
    const workspace = new Workspace('lessons');
    try {
      await visitConsole(
        { toolbox, workspace },
        { subcommand: 'lab', args: [], pictures: 'lessons' },
        (visit) => takeLessonsWithOutsideClients(visit, join(toolbox.root, FOLDER)),
      );
    } finally {
      workspace.remove();
    }
    return FOLDER;
  },
};

export const lessonScenarios: readonly Scenario[] = [liveLessons, oneLesson, fileLessons];
