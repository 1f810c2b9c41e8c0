import assert from 'node:assert/strict';
import { it } from 'node:test';
import { warnOfUnknown } from '../../../src/base/unknown-options.ts';
import { CONSUMER_OPTIONS } from '../../../src/clients/kafka/consumer/state/consumer-options.ts';
import { PRODUCER_OPTIONS } from '../../../src/clients/kafka/producer/producer-options.ts';
import { CREATE_OPTIONS } from '../../../src/clients/zookeeper/core/multi-operations.ts';

it('warns of options that a client does not have, and names the one that may be meant', () => {
  const told: string[] = [];
  const log = { warn: (text: string) => void told.push(text) };
  const servers = { bootstrapServers: 'a:1' };
  warnOfUnknown(log, 'a producer', { ...servers, allowAutoCreateTopics: false }, PRODUCER_OPTIONS);
  warnOfUnknown(log, 'a consumer', { ...servers, 'group.id': 'g', groupID: undefined }, CONSUMER_OPTIONS);
  for (let i = 0; i < 2; i++)
    warnOfUnknown(log, 'a consumer', { ...servers, sessionTimeout: 1, color: 'red' }, CONSUMER_OPTIONS);
  warnOfUnknown(log, 'create', { ephemeral: true }, CREATE_OPTIONS);
  assert.deepEqual(told, [
    'a producer has no option allowAutoCreateTopics, which is ignored: did you mean allowAutoTopicCreation?',
    'a consumer has no option group.id, which is ignored: did you mean groupId?',
    'a consumer has no option sessionTimeout, which is ignored: did you mean sessionTimeoutMs?',
    'a consumer has no option color, which is ignored',
    'create has no option ephemeral, which is ignored',
  ]);
});
