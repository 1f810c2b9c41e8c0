import assert from 'node:assert/strict';
import { it } from 'node:test';
import { replayLoads } from '../../../bench/replay/all-loads.ts';
import { MeasuredServer } from '../../../bench/replay/measured-server.ts';

/** About twice the figures of `npm run bench:replay`, which depend on Node's version. */
const MAX_HEAP_BYTES = {
  'Produce, 1 KB': 20_000,
  'Produce, 1 KB without flushes': 4000,
  'Fetch, last batch': 2000,
  'ListOffsets, latest': 500,
  OffsetCommit: 2400,
};

it('a broker limits its heap allocation per partition of a request', { timeout: 300_000 }, async (t) => {
  const server = new MeasuredServer();
  t.after(() => server.stop());
  for (const [name, limit] of Object.entries(MAX_HEAP_BYTES)) {
    const load = replayLoads.find((each) => each.name === name);
    assert.ok(load, name);
    const { heapBytes } = await server.measure(load, { repetitions: Math.ceil(10_000 / load.per[0]) });
    t.diagnostic(`${name}: ${Math.round(heapBytes)} bytes`);
    assert.ok(heapBytes > 0 && heapBytes <= limit, `${name}: ${heapBytes} bytes, the limit is ${limit}`);
  }
});
