import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { type CommandOutput, comparableLines } from '../../../tools/command-texts/texts.ts';
import { type CommandResult, launcher, runLinesInThread } from '../../support/command.ts';
import { repositoryPath } from '../../support/paths.ts';

const folder = repositoryPath('test/golden/commands');

/** Without a broker, our commands give the usage errors and exit codes of Apache's, and help on the same stream. */
describe('commands print the same as those of Apache', { concurrency: 2 }, () => {
  for (const file of readdirSync(folder).filter((name) => name.endsWith('.json'))) {
    const command = file.replace('.json', '');
    const answers = JSON.parse(readFileSync(join(folder, file), 'utf8')) as CommandOutput[];
    describe(command, () => {
      let results: CommandResult[] = [];
      before(async () => {
        const lines = answers.map(({ args }) => args);
        results = await runLinesInThread(command, lines);
      });
      for (const [index, { args, exitCode, stdout, stderr }] of answers.entries()) {
        it(`${command} ${args.join(' ')}`, () => {
          const ours = results[index];
          assert.ok(ours !== undefined, 'the thread ended before it came to this line');
          assert.deepEqual(
            {
              exitCode: ours.code,
              stdout: comparableLines(ours.stdout, args),
              stderr: comparableLines(ours.stderr, args),
            },
            { exitCode, stdout, stderr },
          );
        });
      }
    });
  }
  it('covers every recorded command', () => {
    for (const file of readdirSync(folder).filter((name) => name.endsWith('.json'))) {
      assert.ok(existsSync(launcher(file.replace('.json', '.sh'))), file);
    }
  });
});
