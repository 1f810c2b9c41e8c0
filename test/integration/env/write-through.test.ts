import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it, mock } from 'node:test';
import type { DiskFile } from '../../../src/env/disk.ts';
import { NodeDisk } from '../../../src/env/node/node-disk.ts';
import { writeThrough } from '../../../src/env/off-thread.ts';
import { Workspace } from '../../../tools/workspace.ts';

type Done = (error: Error | null) => void;

describe('a durable write without O_DSYNC, as on macOS and Windows', () => {
  let workspace: Workspace;
  let file: DiskFile;
  /** The content of the file when each sync began. */
  let synced: string[];
  let syncError: Error | null;

  beforeEach(() => {
    workspace = new Workspace('write-through');
    const path = join(workspace.path, 'journal');
    file = new NodeDisk().open(path, 'create');
    synced = [];
    syncError = null;
    mock.method(fs, 'open', (_path: string, _flags: number, done: Done) => done(new Error('not available')));
    mock.method(fs, 'fdatasync', (_descriptor: number, done: Done) => {
      synced.push(fs.readFileSync(path, 'utf8'));
      setImmediate(done, syncError);
    });
    syncBuiltinESMExports();
  });
  afterEach(() => {
    mock.restoreAll();
    syncBuiltinESMExports();
    file.close();
    workspace.remove();
  });

  for (const isWrapped of [false, true]) {
    describe(isWrapped ? 'to a file whose methods were replaced' : 'to a plain file', () => {
      beforeEach(() => {
        if (isWrapped) file.write = file.write.bind(file);
      });

      it('ends only after a sync that began with its bytes', async () => {
        const write = async (text: string, position: number) => {
          await writeThrough(file, Buffer.from(text), position);
          assert.ok(synced.some((content) => content[position] === text));
        };
        await Promise.all(['a', 'b', 'c'].map(write));
      });

      it('fails if that sync fails', async () => {
        syncError = Object.assign(new Error('i/o error'), { code: 'EIO' });
        await assert.rejects(writeThrough(file, Buffer.from('a'), 0), { code: 'EIO' });
      });
    });
  }
});
