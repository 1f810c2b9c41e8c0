/** Records what Apache's and Debezium's converters and transforms return, in test/golden/connect/conversions*.json. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RECORDINGS } from '../../test/support/connect/debezium-cases.ts';
import { run } from '../peers/process.ts';
import { Toolbox } from '../peers/toolbox.ts';

const tools = new Toolbox();
for (const { file, debezium, cases } of RECORDINGS) {
  const classPath = await tools.compileJava('connect-conversions', await tools.connectTransforms(debezium), [
    'tools/golden/ConnectConversions.java',
  ]);
  const input = join(tools.cache, 'connect-conversions.json');
  writeFileSync(input, JSON.stringify(cases));
  const results = join(tools.root, 'test/golden/connect', file);
  // Before version 19, Java prints some floats with more digits than they need.
  await run(await tools.java21(), ['-cp', classPath, 'ConnectConversions', input, results]);
}
