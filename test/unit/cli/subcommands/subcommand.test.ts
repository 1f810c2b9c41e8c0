import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import { action } from '../../../../src/cli/subcommands/subcommand.ts';

test("a subcommand's signal takes a listener for each request without a warning", async (t) => {
  const { exitCode } = process;
  t.after(() => {
    process.exitCode = exitCode;
  });
  const warn = t.mock.method(process, 'emitWarning', () => undefined);
  await action(async () => async ({ signal }) => {
    for (let request = 0; request < 20; request++) signal.addEventListener('abort', () => undefined);
    return 0;
  })(new Command('describe'));
  assert.deepEqual([process.exitCode, warn.mock.callCount()], [0, 0]);
});
