import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Streams } from '../../../src/cli/common/tool-env.ts';
import { runConsoleProducer } from '../../../src/cli/console/console-producer.ts';
import { kafkaConsoleProducerOptions } from '../../../src/cli/options/kafka-console-producer.ts';
import { parseToolArgs } from '../../../src/cli/tool/tool.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';

const SERVER = 'broker-1:9092';
const HINT = /^Records without a key go to the same partition .* --batch-size 1\.$/;
const ROUND_ROBIN = 'partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner';

/** Types a line every two seconds, and returns the prompts and messages in order. */
async function type({
  lines = 8,
  partitions = 2,
  args = '',
  isInteractive = true,
  showsOwnHints = false,
}): Promise<string> {
  let printed = '';
  await new ClusterSimulation(1).run(1, async (cluster) => {
    await cluster.createTopic(
      'orders',
      Array.from({ length: partitions }, () => [1]),
    );
    const { env } = cluster.sim.host('client');
    const streams: Streams = {
      out: assert.fail,
      write: (data) => {
        printed += data;
      },
      err: (line) => {
        printed += String(line).replace(HINT, '[hint]');
      },
      async *input() {
        for (let line = 0; line < lines; line++) {
          yield Buffer.from('ann\tapples\n');
          await new Promise<void>((resolve) => env.timers.after(2000, resolve));
        }
      },
      isInteractive: () => isInteractive,
      outputClosed: () => new AbortController().signal,
      onStop: () => undefined,
    };
    const words = `--bootstrap-server ${SERVER} --topic orders ${args}`.trim().split(' ');
    const options = parseToolArgs(kafkaConsoleProducerOptions, '', words);
    assert.equal(
      await runConsoleProducer(options, SERVER, { ...env, streams, showsOwnHints, variables: {} }),
      0,
    );
  });
  return printed;
}

describe("the console producer's hint about sticky partitioning", () => {
  it('appears once, before the next prompt, after six lines went to one partition', async () => {
    assert.equal(await type({}), '>>>>>>>[hint]>>');
  });

  it('appears at the end of the input if no line follows', async () => {
    assert.equal(await type({ lines: 6 }), '>>>>>>>[hint]');
  });

  for (const [when, conditions] of Object.entries({
    'without a terminal': { isInteractive: false },
    'in a terminal that shows its own hints': { showsOwnHints: true },
    'for a topic with one partition': { partitions: 1 },
    'for records with keys': { args: '--property parse.key=true' },
    'with another batch size': { args: '--batch-size 8000' },
    'if the lines were spread': { args: `--producer-property ${ROUND_ROBIN}` },
  }))
    it(`does not appear ${when}`, async () => assert.match(await type(conditions), /^>*$/));
});
