import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { KafkaCluster } from '../../../tools/peers/kafka-cluster.ts';
import { run } from '../../../tools/peers/process.ts';
import { produceDraft, someRecords } from '../../support/kafka/conversations/common.ts';
import { Produce } from '../../support/kafka/pairs.ts';
import { RawKafkaClient } from '../../support/kafka/raw-kafka-client.ts';
import { ClusterTools } from '../cluster-tools.ts';
import { Stage } from '../exactly-once/stage.ts';
import type { Context, Scenario } from '../scenario.ts';

const topic = 'ledger';

/** Writes a record of long ago in a transaction that no coordinator knows; its offset. */
async function hang(stage: Stage, producerId: bigint): Promise<number> {
  const client = await RawKafkaClient.connect(stage.env.net, {
    host: '127.0.0.1',
    port: stage.cluster.broker(0).port,
  });
  try {
    const { offset } = await stage.until('the record is taken', async () => {
      const batch = buildBatch(someRecords(1), {
        producerId,
        producerEpoch: 0,
        baseSequence: 0,
        transactional: true,
      });
      const { responses } = await client.call(Produce, 9, {
        transactionalId: 'lost',
        ...produceDraft(topic, batch),
      });
      const answer = responses[0]?.partitionResponses[0];
      return answer?.errorCode === ErrorCode.NONE && { offset: answer.baseOffset };
    });
    return offset;
  } finally {
    client.destroy();
  }
}

async function story(context: Context): Promise<string> {
  const { toolbox, which } = context;
  const cluster = await KafkaCluster.start(context, {
    brokers: [which],
    zookeeper: [which],
    config: { 'transaction.partition.verification.enable': 'false', 'log.retention.ms': '-1' },
  });
  const stage = new Stage(context, cluster);
  try {
    await stage.createTopics([topic]);
    const ours = [join(toolbox.root, 'bin/kafka-transactions.sh'), '--bootstrap-server', cluster.bootstrap];
    const commands = [
      async (args: string[]) => (await run(process.execPath, [...ours, ...args])).stdout,
      (args: string[]) => new ClusterTools(context, cluster).run('transactions', args),
    ];
    for (const [index, command] of commands.entries()) {
      const producerId = 500n + BigInt(index);
      const offset = await hang(stage, producerId);
      const hanging = async () => {
        const rows = (await command(['find-hanging', '--topic', topic])).trim().split('\n').slice(1);
        return rows.map((row) => row.split(/\s+/).slice(0, 6).join(' '));
      };
      assert.deepEqual(await hanging(), [`${topic} 0 ${producerId} 0 -1 ${offset}`]);
      await command(['abort', '--topic', topic, '--partition', '0', '--start-offset', `${offset}`]);
      assert.deepEqual(await hanging(), []);
    }
    const found = (await stage.read([topic])).get(topic);
    assert.deepEqual([found?.all.length, found?.committed.length], [commands.length, 0]);
    return "one found and aborted by our command, one by Apache's; readers of committed records get past both";
  } finally {
    await stage.stop();
  }
}

export const hangingTransactionsScenario: Scenario = {
  name: 'hanging transactions',
  shows: 'kafka-transactions finds and ends what no coordinator knows of',
  fullOnly: true,
  run: story,
};
