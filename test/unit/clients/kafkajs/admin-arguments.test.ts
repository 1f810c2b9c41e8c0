import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { describe, it } from 'node:test';
import { CompatAdmin } from '../../../../src/clients/kafkajs/admin/admin.ts';

type Client = Record<string, (argument: unknown) => Promise<unknown>>;

const ACCEPTED = 'the call has reached the cluster';
const logger = { namespace: () => logger };
const cluster = new Proxy(
  {},
  {
    get: () => () => {
      throw new RangeError(ACCEPTED);
    },
  },
);
const ours = new CompatAdmin({ env: {}, cluster, logger } as never) as unknown as Client;
const theirs = createRequire(import.meta.url)('kafkajs/src/admin')({ cluster, logger }) as Client;

const ACL = {
  principal: 'User:ann',
  host: '*',
  resourceName: 't',
  operation: 3,
  resourcePatternType: 3,
  permissionType: 3,
  resourceType: 2,
};
const SEEK = [{ partition: 0, offset: '1' }];
const ENTRIES = [{ name: 'retention.ms', value: '1' }];
const twice = (entry: (topic: string) => object): object[] => [entry('a'), entry('b')];

/** A valid argument of each method that checks its argument. */
const VALID: Record<string, unknown> = {
  createTopics: { topics: twice((topic) => ({ topic, configEntries: ENTRIES })) },
  createPartitions: { topicPartitions: twice((topic) => ({ topic, count: 2 })) },
  deleteTopics: { topics: ['a'] },
  deleteTopicRecords: { topic: 'a', partitions: SEEK },
  fetchTopicMetadata: { topics: ['a'] },
  fetchTopicOffsets: 'a',
  fetchTopicOffsetsByTimestamp: 'a',
  fetchOffsets: { groupId: 'g', topics: ['a'] },
  setOffsets: { groupId: 'g', topic: 'a', partitions: SEEK },
  resetOffsets: { groupId: 'g', topic: 'a' },
  describeConfigs: { resources: twice((name) => ({ type: 2, name, configNames: ['x'] })) },
  alterConfigs: { resources: twice((name) => ({ type: 2, name, configEntries: ENTRIES })) },
  deleteGroups: ['g'],
  createAcls: { acl: [ACL, ACL] },
  describeAcls: ACL,
  deleteAcls: { filters: [ACL, ACL] },
  alterPartitionReassignments: {
    topics: twice((topic) => ({ topic, partitionAssignment: [{ partition: 0, replicas: [1] }] })),
  },
  listPartitionReassignments: { topics: twice((topic) => ({ topic, partitions: [0] })) },
};

/** The value with one part, at any depth, replaced by each of `wrong`. */
function* mutations(value: unknown, wrong: readonly unknown[]): Generator<unknown> {
  yield* wrong;
  if (typeof value !== 'object' || value === null) return;
  for (const [key, part] of Object.entries(value)) {
    for (const mutated of mutations(part, wrong)) {
      yield Array.isArray(value) ? value.with(Number(key), mutated) : { ...value, [key]: mutated };
    }
  }
}

async function outcomeOf(client: Client, method: string, argument: unknown): Promise<string> {
  try {
    await client[method]?.(argument);
    return ACCEPTED;
  } catch (error) {
    const { name, message } = error as Error;
    return message === ACCEPTED ? ACCEPTED : `${name}: ${message}`;
  }
}

describe("the facade's admin client rejects arguments with kafkajs's messages", () => {
  for (const [method, valid] of Object.entries(VALID)) {
    it(method, async () => {
      assert.equal(await outcomeOf(ours, method, valid), ACCEPTED);
      const single = [...mutations(valid, [undefined, null, '', 'a', -1, [], {}])];
      // With two mistakes the order of the checks decides.
      const double = [...mutations(valid, [-1])].flatMap((once) => [...mutations(once, [-2])]);
      let rejected = 0;
      for (const argument of [...single, ...double]) {
        const expected = await outcomeOf(theirs, method, argument);
        if (!expected.startsWith('KafkaJSNonRetriableError')) continue;
        rejected++;
        assert.equal(await outcomeOf(ours, method, argument), expected, JSON.stringify(argument));
      }
      assert.ok(rejected > 0);
    });
  }
});
