// Preloaded into a server. At SIGUSR2, it collects garbage and prints the memory usage of the main thread.
const { subscribe } = require('node:diagnostics_channel');
const { getHeapCodeStatistics, setFlagsFromString } = require('node:v8');
const { runInNewContext } = require('node:vm');

// Code is neither optimized nor discarded, so that only data changes between samples.
// V8's code statistics omit megabytes of metadata of optimized code, which would look like a leak.
setFlagsFromString('--max-optimized-bytecode-size=0');
setFlagsFromString('--no-flush-bytecode');

const plantsLeak = process.env.PLANT_LEAK === 'true';
let leaked = null;
let connections = 0;
let collectGarbage;
let count = 0;

subscribe('net.server.socket', () => {
  connections++;
  // Arrays of 6 and 7 elements take 96 and 104 bytes.
  if (plantsLeak) leaked = new Array(6 + (connections % 2)).fill(leaked);
});

process.on('SIGUSR2', () => {
  if (collectGarbage === undefined) {
    setFlagsFromString('--expose-gc');
    collectGarbage = runInNewContext('gc');
  }
  // Buffers are freed in the background, which the second collection waits for.
  collectGarbage();
  collectGarbage();
  const code = getHeapCodeStatistics();
  const { heapUsed, external } = process.memoryUsage();
  const heap = heapUsed - code.code_and_metadata_size - code.bytecode_and_metadata_size;
  console.log(`memory probe ${++count}: ${JSON.stringify({ heap, external, connections })}`);
});
