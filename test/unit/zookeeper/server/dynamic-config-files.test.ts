import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { parsePropertiesFile } from '../../../../src/storage/properties.ts';
import { replaceFileAsync } from '../../../../src/storage/replace-file.ts';
import { DynamicConfigFiles } from '../../../../src/zookeeper/server/config/dynamic-config-files.ts';

it('a zoo.cfg that is rewritten means what it meant, whatever its characters', async () => {
  const sim = new Simulation({ seed: 1 });
  const { disk } = sim.host('one').env;
  const path = '/żoo.cfg';
  const text = '\uFEFFdataDir=/данные/é\r\ndataLogDir=C:\\\\new\\u6570\r\n\\#a\\ b\\=c=1\\n2';
  await sim.run(async () => {
    await replaceFileAsync(disk, path, Buffer.from(text, 'utf16le'));
    const members = { version: 26, toText: () => 'server.1=one:2888:3888' };
    await new DynamicConfigFiles(disk, path).writeCommitted(members, { withoutClientPort: false });
  });
  assert.deepEqual(
    parsePropertiesFile(disk.readFile(path), path).map(({ key, value }) => [key, value]),
    [
      ['dataDir', '/данные/é'],
      ['dataLogDir', 'C:\\new数'],
      ['#a b=c', '1\n2'],
      ['dynamicConfigFile', '/żoo.cfg.dynamic.1a'],
    ],
  );
});
