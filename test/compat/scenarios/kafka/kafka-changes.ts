import assert from 'node:assert/strict';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import { ACL_AUTHORIZER } from '../../../../src/kafka/config/authorizer-config.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { type Broker, KafkaCluster } from '../../../../tools/peers/kafka-cluster.ts';
import { until } from '../../../../tools/until.ts';
import { ANY_ACL, creationOf } from '../../../support/kafka/acl-matrix/stage.ts';
import { allow } from '../../../support/kafka/acl-matrix/story-39.ts';
import {
  CreateAcls,
  DescribeAcls,
  DescribeConfigs,
  IncrementalAlterConfigs,
} from '../../../support/kafka/pairs.ts';
import { RawKafkaClient } from '../../../support/kafka/raw-kafka-client.ts';
import type { Scenario } from '../../scenario.ts';

const env = createNodeEnv({ logLevel: 'silent' });
const BROKER_RESOURCE = 4;
/** A broker describes its own settings as it has applied them, whereas it reads those of topics from ZooKeeper. */
const SETTING = 'message.max.bytes';
/** Through three brokers, these make the notification queues too long to be listed for each change. */
const SERIES = 50;

const valueAfter = (changes: number): string => `${2_000_000 + changes}`;

async function ask<T>({ port }: Broker, call: (client: RawKafkaClient) => Promise<T>): Promise<T> {
  const client = await RawKafkaClient.connect(env.net, { host: '127.0.0.1', port });
  return call(client).finally(() => client.destroy());
}

/** Changes the setting for all brokers, and adds an ACL. */
async function change(client: RawKafkaClient, number: number): Promise<void> {
  const configs = [{ name: SETTING, configOperation: 0, value: valueAfter(number) }];
  const resources = [{ resourceType: BROKER_RESOURCE, resourceName: '', configs }];
  const { responses } = await client.call(IncrementalAlterConfigs, 1, { resources, validateOnly: false });
  assert.equal(responses[0]?.errorCode, ErrorCode.NONE);
  const creations = [creationOf(allow('reader', 'READ', `topic-${number}`))];
  const { results } = await client.call(CreateAcls, 3, { creations });
  assert.equal(results[0]?.errorCode, ErrorCode.NONE);
}

function hasApplied(broker: Broker, changes: number): Promise<boolean> {
  return ask(broker, async (client) => {
    const { results } = await client.call(DescribeConfigs, 1, {
      resources: [
        { resourceType: BROKER_RESOURCE, resourceName: `${broker.id}`, configurationKeys: [SETTING] },
      ],
      includeSynonyms: false,
    });
    const { resources } = await client.call(DescribeAcls, 3, ANY_ACL);
    return results[0]?.configs[0]?.value === valueAfter(changes) && resources.length === changes;
  });
}

export const changesScenario: Scenario = {
  name: 'setting and ACL changes in a mixed cluster',
  shows: "changes through Apache's broker or ours reach every broker, also across a session expiry",
  fullOnly: true,
  plan: { minutes: 2 },
  async run(context) {
    const cluster = await KafkaCluster.start(context, {
      brokers: ['apache', 'ours', 'ours'],
      zookeeper: ['apache'],
      config: { 'authorizer.class.name': ACL_AUTHORIZER, 'allow.everyone.if.no.acl.found': 'true' },
    });
    const { brokers } = cluster;
    let changes = 0;
    const untilApplied = async (among: readonly Broker[]): Promise<void> => {
      for (const broker of among)
        await until(`broker ${broker.id} has applied ${changes} changes`, () => hasApplied(broker, changes));
    };
    const changeThroughEach = async (among: readonly Broker[], count: number): Promise<void> => {
      await until('there is a controller', () => cluster.controller());
      for (const broker of among) {
        for (let made = 0; made < count; made++) await ask(broker, (client) => change(client, ++changes));
        await untilApplied(among);
      }
    };
    try {
      await changeThroughEach(brokers, 1);
      await changeThroughEach(brokers, SERIES);
      for (const paused of [cluster.broker(1), cluster.broker(0)]) {
        paused.daemon?.child.kill('SIGSTOP');
        await cluster.unregistered(paused);
        await changeThroughEach(
          brokers.filter((broker) => broker !== paused),
          3,
        );
        paused.daemon?.child.kill('SIGCONT');
        await untilApplied(brokers);
        await until('the broker has registered again', async () =>
          (await cluster.registered()).includes(paused.id),
        );
        await changeThroughEach(brokers, 3);
      }
      return `${changes} changes of each kind on 3 brokers, with a session expiry of ours and of Apache's`;
    } finally {
      await cluster.stop();
    }
  },
};
