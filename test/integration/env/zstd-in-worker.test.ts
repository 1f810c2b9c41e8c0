import assert from 'node:assert/strict';
import { once } from 'node:events';
import { it } from 'node:test';
import { Worker } from 'node:worker_threads';
import { decompressZstd } from '../../../src/wire/kafka/compression/zstd.ts';
import { builtUrl } from '../../support/built.ts';

it('a worker thread compresses zstd without koffi, which can abort the process on terminate()', async () => {
  const module = builtUrl('src/wire/kafka/compression/zstd.js');
  const program = `import(${JSON.stringify(module)}).then(({ compressZstd }) =>
    require('node:worker_threads').parentPort.postMessage({
      frame: compressZstd(Buffer.from('records')),
      koffiFiles: Object.keys(require.cache).filter((path) => path.includes('@koromix')),
    }))`;
  const [{ frame, koffiFiles }] = await once(new Worker(program, { eval: true }), 'message');
  assert.equal(decompressZstd(Buffer.from(frame), 100).toString(), 'records');
  assert.deepEqual(koffiFiles, []);
});
