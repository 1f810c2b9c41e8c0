/** Runs the test files of its arguments in order, and reports each to its parent. A file is loaded at its turn. */
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { reached } from './probes.ts';

for (const file of process.argv.slice(2)) {
  await import(`../../${file.replace(/\.ts$/, '.js')}`);
  const before = process.cpuUsage();
  await test('end of file', (t) => {
    const { user, system } = process.cpuUsage(before);
    t.diagnostic(`passed ${JSON.stringify({ file, cpuMs: (user + system) / 1000, reached: [...reached] })}`);
    reached.clear();
  });
  // Lets the reporter print a failure, after which the parent ends this process.
  await setImmediate();
}
