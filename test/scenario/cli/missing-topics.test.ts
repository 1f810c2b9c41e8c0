import assert from 'node:assert/strict';
import { test } from 'node:test';
import { consume } from '../../../src/cli/subcommands/consume.ts';
import { describeTopics } from '../../../src/cli/subcommands/describe-topic.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { subcommandContext } from '../../support/subcommand-context.ts';

test('consume and topic describe suggest a similar name for a missing topic, with a lookup only if it is printed', (t) =>
  new ClusterSimulation(1).run(1, async (cluster) => {
    await cluster.createTopic('orders', [[1]]);
    const { env } = cluster.sim.host('client');
    const flags = { bootstrapServer: 'broker-1:9092' };
    const message = 'there is no topic order (UNKNOWN_TOPIC_OR_PARTITION). Did you mean orders?';
    await assert.rejects(consume(subcommandContext(env, flags, ['order'])), { message });

    const describe = t.mock.method(Admin.prototype, 'describeTopics');
    for (const [topic, json, expected, calls] of [
      ['order', false, /^error: there is no topic order .*\. Did you mean orders\?$/, 2],
      ['order', true, /^$/, 1],
      ['orders?', false, /^error: .*\(INVALID_TOPIC_EXCEPTION\)$/, 1],
    ] as const) {
      describe.mock.resetCalls();
      const context = subcommandContext(env, flags, [topic], { json });
      assert.equal(await describeTopics(context), 1);
      assert.match(context.stderr.join(), expected);
      assert.equal(describe.mock.callCount(), calls);
    }
  }));
