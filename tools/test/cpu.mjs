// Reports the CPU time of a test file. Import it after the file, as `cpu.mjs?PATH`: its test then runs when
// the file's tests have ended. A file with its own process takes `?PATH#alone`, which adds no test: during a
// top-level `await`, a test would finish first and make Node run the file's `after` hooks too early.
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

const MS_PER_TICK = 10;

/** Only Linux gives the time of the child processes that have ended. */
function childrenMs() {
  if (!existsSync('/proc/self/stat')) return 0;
  const [user, system] = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ').slice(13);
  return (Number(user) + Number(system)) * MS_PER_TICK;
}

const { search, hash } = new URL(import.meta.url);

function report() {
  const { user, system } = process.cpuUsage();
  const totalMs = Math.round((user + system) / 1000 + childrenMs());
  process.stderr.write(`CPU time ${totalMs} ${search.slice(1)}\n`);
}

if (hash === '#alone') process.prependOnceListener('beforeExit', report);
else test('CPU time', report);
