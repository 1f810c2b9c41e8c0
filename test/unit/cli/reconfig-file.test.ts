import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { CommandContext } from '../../../src/cli/zk-shell/command.ts';
import { parseCommandLine } from '../../../src/cli/zk-shell/command-line.ts';
import { sessionCommands } from '../../../src/cli/zk-shell/session-commands.ts';

it('reconfig -file neither judges nor sends a line that a later one of its key replaces', async () => {
  const command = sessionCommands.find(({ name }) => name === 'reconfig');
  assert.ok(command);
  const context = {
    env: { disk: { readFile: () => Buffer.from('server.1=nonsense\nserver.1=a:2888:3888\n') } },
    zk: { reconfig: ({ members }: { members: string }) => Promise.reject(new Error(`sent ${members}`)) },
  } as unknown as CommandContext;
  const line = parseCommandLine(['reconfig', '-file', 'members'], command.rules);
  await assert.rejects(command.run(context, line), { message: 'sent server.1=a:2888:3888' });
});
