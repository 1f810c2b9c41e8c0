import assert from 'node:assert/strict';
import { KafkaCluster } from '../../../tools/peers/kafka-cluster.ts';
import { versions } from '../../../tools/peers/toolbox.ts';
import { quickSettings, Stage } from '../exactly-once/stage.ts';
import type { Context, Scenario } from '../scenario.ts';
import { Application } from '../streams/application.ts';

/** The state of a group: a rebalance or a new member changes it. */
async function groupOf({ admin }: Stage, name: string): Promise<{ state: string; members: string[] }> {
  const group = (await admin.describeClassicGroups([name])).get(name) ?? assert.fail();
  return { state: group.state, members: group.members.map(({ memberId }) => memberId) };
}

async function topicsOf({ admin }: Stage): Promise<string[]> {
  return [...(await admin.listTopics()).keys()].sort();
}

/** Our instance must end with a clear error, without causing a rebalance of the running Java application. */
async function assertRefused(stage: Stage, application: Application, exactlyOnce: boolean): Promise<void> {
  const { name } = application;
  const javaState = async () => ({
    group: await groupOf(stage, name),
    rebalances: stage.countInLog(`${name}-java`, 'state REBALANCING'),
  });
  const before = await javaState();
  const refused = application.spawn({ exactlyOnce }, `${name}-refused`);
  try {
    await refused.shows(
      /running Kafka Streams \(Java\) instances.*stop all of them.*INCOMPATIBLE_GROUP/s,
      60_000,
    );
    await stage.until('the refused instance has ended', async () => refused.child.exitCode === 1);
  } finally {
    await refused.stop('SIGKILL');
  }
  await application.caughtUp();
  assert.deepEqual(await javaState(), before);
}

/** Input continues throughout, so windows are open and counts are changing when Java stops. */
async function takeOver(stage: Stage, classPath: string, exactlyOnce: boolean): Promise<string> {
  const { context, cluster } = stage;
  const name = exactlyOnce ? 'exactly_once_v2' : 'at_least_once';
  const application = new Application(stage, name);
  try {
    await application.feed();
    const java = stage.keep(
      context.toolbox.javaDaemon(classPath, 'CountsAndJoins', {
        args: [cluster.bootstrap, name, cluster.workspace.dir(`${name}-java`), name],
        logFile: stage.logFile(`${name}-java`),
      }),
    );
    await stage.until('there are 100 records', async () => application.fed >= 100);
    await application.caughtUp();
    const topics = await topicsOf(stage);
    await assertRefused(stage, application, exactlyOnce);
    context.say(`${name}: our instance was refused while Java ran`);

    await stage.kill(java, 'SIGTERM');
    await java.shows(/closed true/, 0);
    const byJava = await stage.committed(name, `${name}-lines`);
    // Kafka Streams does not leave its group when it closes.
    await stage.until(
      "Java's session has expired",
      async () => (await groupOf(stage, name)).members.length === 0,
    );
    const instances = [undefined, cluster.workspace.dir(`${name}-state`)].map((stateDirectory) =>
      stage.keep(application.spawn({ exactlyOnce, stateDirectory, sessionTimeoutMs: 30_000 })),
    );
    for (const instance of instances) await instance.shows(/ is running/, 120_000);
    await application.caughtUp();
    const { summary } = await application.verify(instances);
    // Our instances use Java's internal topics, and add only their manifest.
    assert.deepEqual(await topicsOf(stage), [...topics, `${name}-streamkeeper-manifest`].sort());
    return `${name}: Java stopped after ${byJava} of ${application.fed} lines; ${summary}`;
  } finally {
    await application.close();
  }
}

async function story(context: Context): Promise<string> {
  const { toolbox, which } = context;
  const classPath = await toolbox.compileJava('counts-and-joins', await toolbox.kafkaStreams(), [
    'test/compat/java/CountsAndJoins.java',
  ]);
  const cluster = await KafkaCluster.start(context, {
    brokers: [which],
    zookeeper: [which],
    config: { ...quickSettings, 'transaction.state.log.min.isr': '1' },
  });
  const stage = new Stage(context, cluster);
  try {
    return `${await takeOver(stage, classPath, true)}. ${await takeOver(stage, classPath, false)}`;
  } finally {
    await stage.stop();
  }
}

export const streamsTakeoverScenario: Scenario = {
  name: 'streams takeover from Java',
  shows: `our instances are refused while Kafka Streams ${versions.kafka} runs, and continue its word count and windowed joins once it has stopped`,
  fullOnly: true,
  plan: { minutes: 2 },
  run: story,
};
