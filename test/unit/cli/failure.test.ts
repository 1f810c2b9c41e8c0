import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeFailure } from '../../../src/cli/common/failure.ts';

test('the remedy for EACCES names a port for a listener, and a path for a file', () => {
  const denied = (message: string) => describeFailure(Object.assign(new Error(message), { code: 'EACCES' }));
  assert.match(denied('cannot listen on 127.0.0.1:80'), /another port$/);
  assert.match(denied('cannot open /data'), /another path$/);
});
