import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import { it } from 'node:test';
import v8 from 'node:v8';
import { keepYoungGenerationSmall, tuneEngineForBroker } from '../../../src/env/node/processes.ts';

const FLAGS = [
  '--heap-growing-percent=300',
  '--max-inlined-bytecode-size-cumulative=2000',
  '--no-allocation-site-pretenuring',
  '--semi-space-growth-factor=1',
];

for (const [rule, version, expected] of [
  [
    'also lowers the interrupt budget',
    { node: '20.19.0', v8: '11.3' },
    [...FLAGS, '--interrupt-budget=16000'],
  ],
  ["sets V8's heap and inlining flags", { node: '26.9.0', v8: '14.6' }, FLAGS],
  ["keeps V8's defaults", { node: '27.0.0', v8: '15.0' }, []],
] as const) {
  it(`a broker on Node ${version.node} ${rule}`, (t) => {
    const { versions } = process;
    const { mock } = t.mock.method(v8, 'setFlagsFromString', () => {});
    t.after(() => {
      Object.defineProperty(process, 'versions', { value: versions });
      mock.restore();
      syncBuiltinESMExports();
    });
    syncBuiltinESMExports();
    Object.defineProperty(process, 'versions', { value: { ...versions, ...version } });
    tuneEngineForBroker();
    keepYoungGenerationSmall();
    assert.deepEqual(new Set(mock.calls.map((call) => call.arguments[0])), new Set(expected));
  });
}
