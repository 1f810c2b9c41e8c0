/** Records a batch of each client, codec and size of the comparison table `producers`. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { conditions } from '../../test/compat/comparison/producers/conditions.ts';
import { runCell } from '../../test/compat/comparison/producers/observe.ts';
import { WORKING_TREE } from '../../test/compat/comparison/sides.ts';
import { Toolbox } from '../peers/toolbox.ts';

const toolbox = new Toolbox({ isThrifty: true });
const side = { name: WORKING_TREE, checkout: toolbox.root, toolbox };
const recorded: Record<string, string> = {};
for (const client of conditions.client) {
  for (const codec of conditions.codec.filter((name) => name !== 'none')) {
    for (const batches of conditions.batches) {
      const { sent } = await runCell({ client, codec, batches, event: 'none' }, side);
      const fullest = sent.reduce((a, b) => ((b.count ?? 0) > (a.count ?? 0) ? b : a));
      // A Produce request has one batch for each partition.
      recorded[`a ${batches} ${codec} batch of ${client}`] = fullest.buffer.toString('hex');
    }
  }
}
writeFileSync(
  join(toolbox.root, 'test/golden/kafka/producer-batches.json.gz'),
  gzipSync(JSON.stringify(recorded)),
);
