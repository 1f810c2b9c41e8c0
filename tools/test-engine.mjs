// Tests go through much code a few thousand times each. Node 20 hands all of that to its costliest compiler, which takes a
// quarter of a test's process and seldom earns it back. Import this before any test.
import { setFlagsFromString } from 'node:v8';

// Three times the default; with more, long simulations lose. Later engines have a cheaper compiler in between,
// and not this flag.
if (process.versions.v8.startsWith('11.')) setFlagsFromString('--interrupt-budget=200000');
