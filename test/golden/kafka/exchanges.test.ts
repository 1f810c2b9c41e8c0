import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { withApacheDurability } from '../../../src/kafka/config/apache-defaults.ts';
import { hold, settingsOf } from '../../support/kafka/conversation.ts';
import { conversations } from '../../support/kafka/conversations/index.ts';
import { startCluster } from '../../support/kafka/real-broker.ts';
import { type Exchange, Talk } from '../../support/kafka/talk.ts';
import { type DumpedZnode, dumpZnodes } from '../../support/kafka/znode-dump.ts';
import { memoryEnv } from '../../support/memory-env.ts';
import { repositoryPath } from '../../support/paths.ts';

const folder = repositoryPath('test/golden/kafka/exchanges');

/** The recorded responses of Apache's broker; see tools/exchanges. */
function recorded<T>(name: string): T[] {
  return JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8'));
}

/** Where our broker deliberately improves on Apache's: a pattern for its response. */
const BETTER: Readonly<Record<string, RegExp>> = {
  // It remembers more batches of a producer, and says where this one is.
  'a batch six back': /"errorCode":0,"baseOffset":7,/,
  // Apache 4.3 fails the whole request with UNKNOWN_SERVER_ERROR.
  'sharing a topic that is not there': /^{"errorCode":0,.*"partitionIndex":0,"errorCode":100,/,
  'acknowledging there with a fetch': /^{"errorCode":0,.*"acknowledgeErrorCode":100,/,
  'a missing topic and invalid names':
    /:17,"name":"",.*:3,"name":"__consumer_offsets",.*:0,"name":"b",.*:17,"name":"in valid",.*:3,"name":"missing"/,
  // It says why.
  'a group without state': /"partitionIndex":0,"errorCode":-1,"errorMessage":"a sentence"/,
};

/**
 * Polls until the state is as expected, because no response signals the end of the controller's last steps.
 */
async function settled<T>(expected: T, look: () => Promise<T>): Promise<T> {
  for (let tries = 0; ; tries++) {
    const seen = await look();
    if (tries === 100 || isDeepStrictEqual(seen, expected)) return seen;
  }
}

describe('the broker responds like Apache for', () => {
  for (const conversation of conversations) {
    const { name } = conversation;
    test(name.replaceAll('-', ' '), async (t) => {
      const env = memoryEnv();
      await using cluster = await startCluster(
        env,
        {
          ...settingsOf(conversation),
          ...conversation.settings,
        },
        withApacheDurability,
      );
      const [listener] = cluster.broker.listeners;
      assert(listener !== undefined);
      const talk = new Talk(env.net, { host: '127.0.0.1', port: listener.port });
      const exchanges = await hold(conversation, talk);
      const expected = recorded<Exchange>(name);
      for (const [index, ours] of exchanges.entries()) {
        const better = BETTER[ours.step];
        await t.test(ours.step, () =>
          better === undefined
            ? assert.deepEqual(ours, expected[index])
            : assert.match(JSON.stringify(ours.answer), better),
        );
      }
      assert.equal(exchanges.length, expected.length);
      if (conversation.znodes !== true) return;
      const znodes = recorded<DumpedZnode>(`${name}.znodes`);
      await t.test('the znodes afterwards', async () => {
        assert.deepEqual(await settled(znodes, () => dumpZnodes(env, cluster.zookeeper.address)), znodes);
      });
    });
  }

  it('every recorded conversation', () => {
    const names = conversations.flatMap(({ name, znodes }) =>
      znodes === true ? [`${name}.json`, `${name}.znodes.json`] : [`${name}.json`],
    );
    assert.deepEqual(readdirSync(folder).sort(), names.sort());
  });
});
