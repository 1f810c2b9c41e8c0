import assert from 'node:assert/strict';
import { test } from 'node:test';
import { enablePortProbes, wouldHideListener } from '../../../src/env/node/port-probe.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';

for (const [rule, platform, host, port, expected] of [
  ['finds a listener on macOS', 'darwin', '127.0.0.1', 9092, true],
  ['finds a listener on Windows', 'win32', '::1', 9092, true],
  ['takes a failed connection for a free port', 'darwin', '127.0.0.1', 9093, false],
  ['is not made on Linux', 'linux', '127.0.0.1', 9092, false],
  ['is not made for all addresses', 'darwin', '0.0.0.0', 9092, false],
  ['is not made for a dynamic port', 'darwin', '127.0.0.1', 49_152, false],
] as const)
  test(`the probe of a port ${rule}`, async (t) => {
    t.after(() => enablePortProbes('linux'));
    enablePortProbes(platform);
    const sim = new Simulation({ seed: 1 });
    const { net } = sim.host('laptop').env;
    const connect: typeof net.connect = (options) => net.connect({ ...options, host: 'laptop' });
    await sim.run(async () => {
      for (const taken of [9092, 49_152]) await net.listen({ port: taken }, () => undefined);
      assert.equal(await wouldHideListener({ connect }, host, port), expected);
    });
  });
