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

/**
 * This thread creates few objects, so V8 would keep about 40 MB of finished jobs until a garbage collection. Node 20
 * cannot free them earlier.
 */
function free({ buffer }: Uint8Array): void {
  (buffer as { transfer?(length: number): unknown }).transfer?.(0);
}

serveRequests(({ bytes, writes }: WriteJob) => {
  let end = 0;
  const output: number[] = [];
  for (let field = 0; field < writes.length; field += 3) {
    const start = end;
    end += writes[field + 2] as number;
    output.push(tryWrite(writes[field] as number, bytes.subarray(start, end), writes[field + 1] as number));
  }
  free(bytes);
  return { output };
});
