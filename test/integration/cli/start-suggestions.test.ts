import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { Daemon } from '../../../tools/peers/process.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { launcher } from '../../support/command.ts';
import { ConsoleCaller } from '../../support/console.ts';

const START = [launcher('streamkeeper'), 'start', '--zookeeper-port', '0', '--kafka-port', '0'];

function directoryFor(t: TestContext): string {
  const workspace = new Workspace('suggestions');
  t.after(() => workspace.remove());
  return realpathSync(workspace.path);
}

it('on a terminal, start --secure suggests commands that work in a shell', async (t) => {
  const root = directoryFor(t);
  const terminal = join(root, 'terminal.cjs');
  writeFileSync(terminal, 'process.stderr.isTTY = true;');
  const flags = [
    '--secure',
    '--data',
    join(root, 'my data'),
    '--override',
    'auto.create.topics.enable=false',
  ];
  const daemon = new Daemon(process.execPath, ['--require', terminal, ...START, ...flags], {
    logFile: join(root, 'log'),
  });
  try {
    const [, lines = ''] = await daemon.shows(/another terminal:\n((?: {2}.+\n){3})/, 60_000);
    const options = { cwd: root, encoding: 'utf8', stdio: 'pipe', timeout: 60_000 } as const;
    const outputs = lines
      .trim()
      .split('\n')
      .map((line) => execSync(line, options));
    assert.equal(outputs.at(-1), 'hello\n');
  } finally {
    await daemon.stop();
  }
});

it('without a terminal, only the console suggests commands, until a topic exists', async (t) => {
  const logFile = join(directoryFor(t), 'log');
  const daemon = new Daemon(process.execPath, [...START, '--memory'], { logFile });
  try {
    const [, address, url = ''] = await daemon.shows(/^Kafka +(\S+).*^Console +(\S+)\n/ms, 60_000);
    const commands = await new ConsoleCaller(url).call('suggestedCommands', {});
    assert.deepEqual(
      commands.map((line) => line.replace(/.*streamkeeper\S? /, '')),
      [`produce first-topic hello -b ${address}`, `consume first-topic --exit -b ${address}`],
    );
    execSync(commands[0] ?? '', { stdio: 'pipe', timeout: 60_000 });
    assert.deepEqual(await new ConsoleCaller(url).call('suggestedCommands', {}), []);
  } finally {
    await daemon.stop();
  }
  assert.doesNotMatch(readFileSync(logFile, 'utf8'), /another terminal/);
});
