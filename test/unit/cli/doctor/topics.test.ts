import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkAutoCreation } from '../../../../src/cli/doctor/auto-creation.ts';
import { checkConnectReaders } from '../../../../src/cli/doctor/connect-readers.ts';
import { checkInternalTopics } from '../../../../src/cli/doctor/internal-topics.ts';
import { checkPartitions } from '../../../../src/cli/doctor/partitions.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import {
  type AdminState,
  assertFindings,
  fakeAdmin,
  kafkaError,
  results,
} from '../../../support/doctor/fakes.ts';

describe("doctor's check of automatic topic creation", () => {
  it('warns only if it is enabled and needs more replicas than there are brokers', async () => {
    const check = (enabled: string, factor: string) => {
      const config = { 'auto.create.topics.enable': enabled, 'default.replication.factor': factor };
      return checkAutoCreation(fakeAdmin({ configs: { 7: config } }), 7, 2);
    };
    assertFindings(await check('true', '3'), [/^warning .*factor is 3, .*factor=2$/]);
    assertFindings(await check('true', '2'), []);
    assertFindings(await check('false', '3'), []);
  });

  it('reports nothing if the broker returns no config', async () => {
    assertFindings(await checkAutoCreation(fakeAdmin({ configs: { 7: kafkaError('TIMED_OUT') } }), 7, 2), []);
    assertFindings(await checkAutoCreation(fakeAdmin({}, { describeConfigs: () => results([]) }), 7, 2), []);
  });
});

describe("doctor's check of internal topics", () => {
  const offsets = { 7: { 'offsets.topic.replication.factor': '3' } };
  const transactions = { 7: { 'transaction.state.log.replication.factor': '3' } };
  const check = (state: AdminState, errorCode: number = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) => {
    const cluster = {
      retry: (attempt: () => unknown) => attempt(),
      askMetadata: async ([topic]: string[]) => ({ topicErrors: new Map([[topic, errorCode]]) }),
    };
    return checkInternalTopics(fakeAdmin(state, { cluster }), 7, 2);
  };

  for (const [rule, state, expected] of [
    [
      'an offline partition is a problem',
      { topics: { __consumer_offsets: { leader: -1 } } },
      [/^problem .*some groups have no coordinator/],
    ],
    ['broker 0 is a valid leader', { topics: { __consumer_offsets: { leader: 0 } } }, []],
    ['an existing topic needs no more brokers', { topics: { __consumer_offsets: {} }, configs: offsets }, []],
    [
      'one broker for each replica is enough',
      { configs: { 7: { 'offsets.topic.replication.factor': '2' } } },
      [],
    ],
    [
      'too few brokers for the default offsets topic are a problem',
      { configs: offsets, isDefault: true },
      [/^problem .*groups cannot be used.*factor=2$/],
    ],
    [
      'too few brokers for a configured transaction log are a problem',
      { configs: transactions },
      [/^problem .*transactions cannot be used/],
    ],
    [
      'too few brokers for the default transaction log are a warning',
      { configs: transactions, isDefault: true },
      [/^warning .*transactions cannot be used.*-> start any stopped brokers/],
    ],
  ] as const) {
    it(rule, async () => assertFindings(await check(state), expected));
  }

  it('a topic that ACLs may hide is only a warning, and makes no feature unusable', async () => {
    const [missing] = await check({ configs: offsets });
    const [hidden] = await check({ configs: offsets }, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    assert.deepEqual([missing?.verdict, missing?.unusable], ['problem', 'groups']);
    assert.deepEqual([hidden?.verdict, hidden?.unusable], ['warning', undefined]);
  });
});

describe("doctor's check of min.insync.replicas", () => {
  it('asks only about partitions below it, and judges a moving topic by its original replicas', async () => {
    const config = { 'min.insync.replicas': '2' };
    const listPartitionReassignments = async ({ partitions }: { partitions: unknown }) => {
      assert.deepEqual(partitions, [{ topic: 'moving', partition: 0 }]);
      return new Map([['moving-0', { addingReplicas: [2] }]]);
    };
    const admin = fakeAdmin(
      { topics: { moving: { isr: [1] }, strict: {} }, configs: { moving: config, strict: config } },
      { listPartitionReassignments },
    );
    assertFindings(await checkPartitions(admin, [1, 2]), [
      /broker 2 leads no partition/,
      /^problem .*under-replicated: moving-0 -> wait for any reassignment/,
      /1 topic has fewer replicas .*: moving -> .*refuse it during a reassignment/,
      /1 topic has one replica .*: moving ->/,
      /1 topic needs all its replicas for acks=all: strict -> raise .*losing acknowledged records/,
    ]);
  });

  for (const [rule, listPartitionReassignments, expected] of [
    [
      'does not count a replica that is being added',
      async () => new Map([['orders-0', { addingReplicas: [2] }]]),
      [],
    ],
    [
      'counts all replicas if it may not list reassignments',
      () => Promise.reject(kafkaError('CLUSTER_AUTHORIZATION_FAILED')),
      [/not in sync/, /below min.insync.replicas/],
    ],
  ] as const) {
    it(rule, async () => {
      const admin = fakeAdmin(
        { topics: { orders: { isr: [1] } }, configs: { orders: { 'min.insync.replicas': '2' } } },
        { listPartitionReassignments },
      );
      const findings = await checkPartitions(admin, [1, 2]);
      assertFindings(
        findings.filter(({ message }) => /not in sync|below/.test(message)),
        expected,
      );
    });
  }

  for (const [rule, partition, expected] of [
    [
      'names the running followers that leave a partition below it',
      { leader: 0, replicas: [0, 1, 9], isr: [0] },
      [/^problem .*broker 1 is running, but is not in sync with the leader on broker 0/],
    ],
    ['names no follower if the ISR is just large enough', { replicas: [0, 1, 2] }, []],
    ['names no follower of an offline partition', { leader: -1, isr: [1] }, []],
    [
      'warns of a topic with fewer replicas',
      { replicas: [1], isr: [1] },
      [/^warning .*fewer replicas than min.insync.replicas: orders/],
    ],
    ['accepts a topic with as many replicas', {}, []],
  ] as const) {
    it(rule, async () => {
      const admin = fakeAdmin(
        { topics: { orders: partition }, configs: { orders: { 'min.insync.replicas': '2' } } },
        { describeCluster: async () => ({ brokers: [] }), describeReplicaEnds: () => results([]) },
      );
      const findings = await checkPartitions(admin, [0, 1, 2]);
      assertFindings(
        findings.filter(({ message }) => /not in sync|fewer replicas/.test(message)),
        expected,
      );
    });
  }
});

describe("doctor's check of who may read connector passwords", () => {
  const topics = { 'connect-configs': {}, 'connect-status': {}, 'app-configs': {} };
  const check = (describeAcls: () => Promise<unknown>) =>
    checkConnectReaders(fakeAdmin({ topics }, { describeAcls }));
  const read = {
    principal: 'User:ann',
    host: '*',
    resourceName: '*',
    operation: 'READ',
    permissionType: 'ALLOW',
  };
  const denial = { ...read, permissionType: 'DENY' };
  const warning = /^warning security: User:ann may read .* --deny .*--topic connect-configs$/;

  for (const [rule, acls, expected] of [
    ['warns of Read on all topics', [read], [warning]],
    ['warns of All on all topics', [{ ...read, operation: 'ALL' }], [warning]],
    ['advises no denial for everyone', [{ ...read, principal: 'User:*' }], [/-> replace that ACL/]],
    ['accepts Write on all topics', [{ ...read, operation: 'WRITE' }], []],
    [
      'accepts a principal that is also allowed by name',
      [read, { ...read, resourceName: 'connect-configs' }],
      [],
    ],
    ['accepts a principal that is denied', [read, denial], []],
    ['ignores a denial of another principal', [read, { ...denial, principal: 'User:bob' }], [warning]],
    ['ignores a denial of only one host', [read, { ...denial, host: '10.9.9.9' }], [warning]],
  ] as const) {
    it(rule, async () => assertFindings(await check(async () => acls), expected));
  }

  it('ignores only the errors for a missing authorizer or permission', async () => {
    for (const code of ['SECURITY_DISABLED', 'CLUSTER_AUTHORIZATION_FAILED'] as const)
      assertFindings(await check(() => Promise.reject(kafkaError(code))), []);
    for (const error of [
      kafkaError('TIMED_OUT'),
      Object.assign(new Error('not from Kafka'), { code: 'SECURITY_DISABLED' }),
    ])
      await assert.rejects(
        check(() => Promise.reject(error)),
        error,
      );
  });
});
