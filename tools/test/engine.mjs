// Tunes the engine for test processes. Import this before any test.
import { Buffer } from 'node:buffer';
import { setFlagsFromString } from 'node:v8';

// The global is a getter, which the engine calls on every use. The bundles avoid it too.
Object.defineProperty(globalThis, 'Buffer', { value: Buffer, writable: true });

if (process.versions.v8.startsWith('11.')) {
  // Tests run a lot of code a few thousand times each. Node 20 sends all of it to its optimizing compiler, which
  // takes a quarter of a test process's time and rarely pays off. This is three times the default; with more, long
  // simulations lose. Later engines have a cheaper compiler in between, and not this flag.
  setFlagsFromString('--interrupt-budget=200000');
  // For the same reason, optimized functions inline less than a quarter of the default.
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=200');
  // Later tests run the same code again, and would compile it again.
  setFlagsFromString('--no-flush-bytecode');
  // All cores run tests, so the collector's threads only wait for each other.
  setFlagsFromString('--no-parallel-scavenge');
  // Most of the heap is the code of the loaded files, which each full collection marks again.
  setFlagsFromString('--heap-growing-percent=200');
  // On busy cores, a background thread frees dead buffers so late that V8 starts a full collection for every 64 MB
  // of them, and the heap of a process with hundreds of test files is large.
  setFlagsFromString('--no-concurrent-array-buffer-sweeping');
}
