import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import * as ours from '../../../../src/clients/kafkajs/index.ts';
import { until } from '../../../../tools/until.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import type { Context, Scenario } from '../../scenario.ts';

const theirs = createRequire(import.meta.url)('kafkajs') as typeof ours;
const { cooperativeSticky, roundRobin } = ours.PartitionAssigners;

interface Member {
  readonly consumer: ours.Consumer;
  partitions: readonly number[];
}

/** From two members of kafkajs to two cooperative ones, one restart at a time; then Java's joins, is led, and leads. */
async function rollToCooperative({ toolbox, shared }: Context): Promise<string> {
  const { bootstrap } = await shared();
  const topic = `rolling-${randomUUID().slice(0, 8)}`;
  const config = { brokers: bootstrap.split(','), logLevel: ours.logLevel.NOTHING };
  const kafka = new ours.Kafka(config);
  const admin = kafka.admin();
  await admin.createTopics({ topics: [{ topic, numPartitions: 6 }] }).finally(() => admin.disconnect());
  const producer = kafka.producer();
  const members: Member[] = [];
  const seen: string[] = [];
  let sent = 0;

  async function restart(
    index: number,
    library: typeof ours,
    partitionAssigners: ours.PartitionAssigner[],
  ): Promise<void> {
    await members[index]?.consumer.disconnect();
    const consumer = new library.Kafka(config).consumer({
      groupId: topic,
      partitionAssigners,
      heartbeatInterval: 200,
      maxWaitTimeInMs: 100,
    });
    const member: Member = { consumer, partitions: [] };
    members[index] = member;
    consumer.on('consumer.group_join', ({ payload }) => {
      member.partitions = payload.memberAssignment[topic] ?? [];
    });
    await consumer.subscribe({ topics: [topic], fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => void seen.push(String(message.value)) });
  }
  async function send(): Promise<string[]> {
    const values = Array.from({ length: 60 }, () => `value-${sent++}`);
    await producer.send({ topic, messages: values.map((value, i) => ({ value, partition: i % 6 })) });
    return values;
  }
  const shares = (count: number) =>
    until(`${count} partitions each`, () => members.every(({ partitions }) => partitions.length === count));

  const workspace = new Workspace();
  const classPath = await toolbox.apache();
  const classes = await toolbox.compileJava('consumer-peer', classPath, [
    'test/compat/java/ConsumerPeer.java',
  ]);
  let java: ReturnType<typeof toolbox.javaDaemon> | undefined;
  try {
    await producer.connect();
    for (const [library, assigners] of [
      [theirs, [theirs.PartitionAssigners.roundRobin]],
      [ours, [cooperativeSticky, roundRobin]],
      [ours, [cooperativeSticky]],
    ] as const) {
      for (const index of [0, 1]) {
        await restart(index, library, [...assigners]);
        await send();
        await shares(6 / members.length);
      }
    }
    await until('all so far', () => new Set(seen).size === sent);
    java = toolbox.javaDaemon(classes, 'ConsumerPeer', {
      args: ['member', bootstrap, topic, topic, 'CooperativeStickyAssignor'],
      logFile: join(workspace.path, 'java.log'),
    });
    await java.shows(/owns \[\d, \d\]\n/, 60_000);
    // With both of ours started again, Java's is the oldest member and leads.
    for (const index of [undefined, 0, 1]) {
      if (index !== undefined) await restart(index, ours, [cooperativeSticky]);
      await shares(2);
      const before = seen.length;
      const values = await send();
      await until('the share of ours', () => seen.length >= before + 40);
      const left = values.filter((value) => !seen.includes(value));
      assert.equal(left.length, 20);
      for (const value of left) await java.shows(new RegExp(`read ${value}\n`), 30_000);
    }
    assert.equal(seen.length, new Set(seen).size, 'none twice');
    return `${sent} records, none lost or read twice`;
  } finally {
    await java?.stop('SIGKILL');
    await Promise.all(
      [producer, ...members.map(({ consumer }) => consumer)].map((each) => each.disconnect()),
    );
    workspace.remove();
  }
}

export const kafkajsGroupScenario: Scenario = {
  name: 'streamkeeper/kafkajs: cooperative',
  shows: "rolling from members of kafkajs to cooperative ones, in a group with Java's, led by either",
  fullOnly: true,
  run: rollToCooperative,
};
