import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { ZooKeeperClient } from '../../../../src/clients/zookeeper/core/zookeeper-client.ts';
import {
  LESSON_IDS,
  type LessonAction,
  type LessonId,
  type Missing,
} from '../../../../src/console/api/lessons.ts';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import { until } from '../../../../tools/until.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import { ConsoleCaller } from '../../../support/console.ts';
import { LESSON_STEPS, type Learner, PLANTED } from '../../../support/lesson-steps.ts';
import { type Visit, visitConsole } from '../../console/browser.ts';
import type { Scenario } from '../../scenario.ts';

const BUTTONS: Record<LessonAction, string> = {
  write: 'Write a znode',
  killMaster: 'Kill the master',
  createTopic: 'Create a topic',
  send: 'Send records',
  addPartition: 'Add a partition',
};

const EXPLAINED: Record<LessonId, RegExp> = {
  election: /Server 2 became the leader of epoch 1, because epoch and zxid were equal.*Server [13] became/s,
  majority: /\/note-2\s+2\/3\s+acknowledged\s+yes\s+\/note-3\s+1\/3\s+CONNECTIONLOSS\s+no/,
  master: /0x\w+ of worker-1 expired after 15 s.*notified worker-[23]/,
  znodes: /\/brokers\/ids\/2 was deleted.*<img id="planted">, admin/s,
  failover: /expired after 18 s.*controller of epoch 2.*orders-\d/s,
  acks: /acks=1 and lost: A2\..*acks=all and lost: none\./s,
  keys: /The key \w+ went to partition \d at first/,
  groups: /to consumer-3\..*<img id="planted">\s+consumer-4\s+0, 1, 2/s,
};

function learnerOf({ page, url }: Visit): Learner {
  /** Returns once the lab has responded to the button's call. */
  const press = async (name: string, call: string): Promise<void> => {
    const [response] = await Promise.all([
      page.waitForResponse(`${url}api/lab.${call}`),
      page.getByRole('button', { name, exact: true }).click(),
    ]);
    assert.ok(response.ok(), `${name}: ${await response.text()}`);
  };
  return {
    caller: new ConsoleCaller(url),
    waitsBeforeSteps: true,
    control(action, role, id) {
      const verb = action.replace(/^./, (first) => first.toUpperCase());
      return press(`${verb} ${role === 'broker' ? 'broker' : 'ZooKeeper server'} ${id}`, 'control');
    },
    async act(action) {
      await press(BUTTONS[action], 'actInLesson');
      await page.locator(`[data-outcome="${action}"]`).waitFor();
    },
    async addConsumer(group) {
      await page.locator('.lab-side').getByRole('textbox', { name: 'Group' }).fill(group);
      await press('Add a consumer', 'addConsumer');
    },
    skip: () => press('Skip 25 s', 'skip'),
    async check() {
      await press('Check', 'checkLesson');
      return (await page
        .locator('[data-missing], .lesson-completed')
        .getAttribute('data-missing')) as Missing | null;
    },
  };
}

async function takeLessons(visit: Visit, folder: string): Promise<void> {
  const { page, url, look } = visit;
  const env = createNodeEnv({ logLevel: 'silent' });
  const learner = learnerOf(visit);
  const about = await learner.caller.call('about', {});
  const [panel, result] = [page.locator('.lessons'), page.locator('.lesson-result')];
  await page.goto(url);
  await panel.waitFor();
  await look('start');
  for (const lesson of LESSON_IDS) {
    await panel.getByRole('combobox').selectOption(lesson);
    await panel.getByRole('button', { name: 'Start the lesson' }).click();
    await panel.getByRole('button', { name: 'Check' }).waitFor();
    if (lesson === 'znodes') {
      await using client = await ZooKeeperClient.connect(env, { connectString: `${about.zookeeperConnect}` });
      await client.create(`/${PLANTED}`);
    }
    await LESSON_STEPS[lesson](learner);
    assert.match(await result.innerText(), EXPLAINED[lesson]);
    await page.evaluate('scrollTo(0, 0)');
    await look(lesson);
  }

  const bootstrapServers = `${about.bootstrapServers}`;
  await using outsider = new Consumer(env, { bootstrapServers, groupId: 'outside', clientId: PLANTED });
  outsider.subscribe('orders');
  await outsider.poll();
  await until('the check lists the outside client', async () => {
    await learner.check();
    return /outside\s+<img id="planted">/.test(await result.innerText());
  });
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.screenshot({ path: join(folder, 'dark.png') });

  await page.evaluate("localStorage.setItem('language', 'zh')");
  await page.reload();
  await panel.getByRole('button', { name: '检查' }).click();
  await result.getByText('第三个成员加入 billing').waitFor();
  await look('chinese');
}

export const lessonsScenario: Scenario = {
  name: 'console, lessons',
  shows: "Chromium completes the lab's eight lessons, and each check fails until its steps are taken",
  fullOnly: true,
  async run({ toolbox }) {
    const workspace = new Workspace('lessons');
    const folder = '.cache/console/lessons';
    try {
      await visitConsole(
        { toolbox, workspace },
        { subcommand: 'lab', args: [], pictures: 'lessons' },
        (visit) => takeLessons(visit, join(toolbox.root, folder)),
      );
    } finally {
      workspace.remove();
    }
    return folder;
  },
};
