// Node 20 reads each ES module with four calls to its thread pool. With synchronous reads, the thousand modules of a
// test process load in a quarter less CPU time.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const { readFile } = fs.promises;

/** The first import of the module at `url` must be `loaded.mjs`. */
export function importWithSyncReads(url) {
  fs.promises.readFile = async (path, options) => fs.readFileSync(path, options);
  return import(url);
}

export function restoreReads() {
  fs.promises.readFile = readFile;
  syncBuiltinESMExports();
}
