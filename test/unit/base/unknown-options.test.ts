import assert from 'node:assert/strict';
import { it } from 'node:test';
import { warnOfUnknown } from '../../../src/base/unknown-options.ts';
import { CLUSTER_OPTIONS } from '../../../src/clients/kafka/cluster/cluster-options.ts';
import { CONSUMER_OPTIONS } from '../../../src/clients/kafka/consumer/state/consumer-options.ts';
import { PRODUCER_OPTIONS } from '../../../src/clients/kafka/producer/producer-options.ts';
import { CREATE_OPTIONS } from '../../../src/clients/zookeeper/core/multi-operations.ts';

it('refuses an option that resembles one that is not set', () => {
  const log = { warn: assert.fail };
  for (const [name, known, meant] of [
    ['allowAutoCreateTopics', PRODUCER_OPTIONS, 'allowAutoTopicCreation'],
    ['group.id', CONSUMER_OPTIONS, 'groupId'],
    ['sessionTimeout', CONSUMER_OPTIONS, 'sessionTimeoutMs'],
    ['linger', PRODUCER_OPTIONS, 'lingerMs'],
    ['autoCommit', CONSUMER_OPTIONS, 'enableAutoCommit'],
    ['enableAutoComit', CONSUMER_OPTIONS, 'enableAutoCommit'],
  ] as const) {
    const message = `a client has no option ${name}: did you mean ${meant}?`;
    assert.throws(() => warnOfUnknown(log, 'a client', { [name]: false }, known), { message });
  }
});

it('warns once of other unknown options', () => {
  const told: string[] = [];
  const log = { warn: (text: string) => void told.push(text) };
  const options = { groupID: undefined, sessionTimeout: 1, sessionTimeoutMs: 1, color: 'red', group: 'g' };
  for (let i = 0; i < 2; i++) warnOfUnknown(log, 'a consumer', options, CONSUMER_OPTIONS);
  warnOfUnknown(log, 'create', { ephemeral: true }, CREATE_OPTIONS);
  assert.deepEqual(told, [
    'a consumer has no option sessionTimeout, which is ignored',
    'a consumer has no option color, which is ignored',
    'a consumer has no option group, which is ignored: did you mean groupId?',
    'create has no option ephemeral, which is ignored',
  ]);
});

it('lets clients share their options, unless the other client has its own name for one', () => {
  const refused = [
    [PRODUCER_OPTIONS, CONSUMER_OPTIONS],
    [CONSUMER_OPTIONS, PRODUCER_OPTIONS],
    [PRODUCER_OPTIONS, CLUSTER_OPTIONS],
    [CONSUMER_OPTIONS, CLUSTER_OPTIONS],
  ].flatMap(([given = {}, known = {}]) =>
    Object.keys(given).filter((name) => {
      try {
        warnOfUnknown({ warn: () => undefined }, 'a client', { [name]: 1 }, known);
        return false;
      } catch {
        return true;
      }
    }),
  );
  assert.deepEqual(refused, [
    'keySerializer',
    'valueSerializer',
    'allowAutoTopicCreation',
    'keyDeserializer',
    'valueDeserializer',
    'allowAutoCreateTopics',
  ]);
});
