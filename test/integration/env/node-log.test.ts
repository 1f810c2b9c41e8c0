import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { createNodeLog } from '../../../src/env/node/node-log.ts';
import { Workspace } from '../../../tools/workspace.ts';

describe('the log of a server', () => {
  let workspace: Workspace;
  beforeEach(() => {
    workspace = new Workspace('log');
  });
  afterEach(() => workspace.remove());

  it('has each field once in a line, the one of the innermost part', (t) => {
    const opens = t.mock.method(fs, 'openSync').mock;
    const path = join(workspace.path, 'server.log');
    const broker = createNodeLog({ destination: path }).child({ part: 'kafka', brokerId: 1 });
    broker.child({ part: 'group-coordinator' }).info('loaded');
    // A log keeps its file open, and Windows may refuse to remove a directory with an open file.
    fs.closeSync(opens.calls.find((call) => call.arguments[0] === path)?.result ?? assert.fail());
    const line = fs.readFileSync(path, 'utf8');
    assert.equal(line.match(/"part":/g)?.length, 1, line);
    const { part, brokerId, text } = JSON.parse(line);
    assert.deepEqual({ part, brokerId, text }, { part: 'group-coordinator', brokerId: 1, text: 'loaded' });
  });
});
