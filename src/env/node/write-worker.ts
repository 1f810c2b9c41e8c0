import { writeSync } from 'node:fs';
import { serveRequests } from './worker-thread.ts';
import type { WriteJob } from './write-thread.ts';

/** Returns how many bytes were written. After an error that is 0: the caller repeats the write and reports it. */
function tryWrite(descriptor: number, bytes: Uint8Array, position: number): number {
  try {
    return writeSync(descriptor, bytes, 0, bytes.length, position);
  } catch {
    return 0;
  }
}

serveRequests(({ bytes, writes }: WriteJob) => {
  let end = 0;
  const output: number[] = [];
  for (let field = 0; field < writes.length; field += 3) {
    const start = end;
    end += writes[field + 2] as number;
    output.push(tryWrite(writes[field] as number, bytes.subarray(start, end), writes[field + 1] as number));
  }
  return { output };
});
