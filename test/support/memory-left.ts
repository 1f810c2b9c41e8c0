import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

async function heapAfter(times: number, action: () => Promise<unknown>): Promise<number> {
  for (let i = 0; i < times; i++) await action();
  // What is only weakly held goes in the turn after a collection.
  for (let i = 0; i < 3; i++) {
    await new Promise((resolve) => setImmediate(resolve));
    collect();
  }
  return process.memoryUsage().heapUsed;
}

/** Bytes that stay in memory for each time that something is done, once it is done. */
export async function bytesLeftBy(action: () => Promise<unknown>): Promise<number> {
  const times = 10_000;
  const before = await heapAfter(times / 4, action);
  const between = await heapAfter(times, action);
  const after = await heapAfter(times, action);
  // A leak shows in both rounds; code that is compiled, or what other tests of the process have begun, in one.
  return Math.min(between - before, after - between) / times;
}
