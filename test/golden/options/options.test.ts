import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import type { ArgToolSpec } from '../../../src/cli/argparse/arg-spec.ts';
import { helpOf } from '../../../src/cli/argparse/arg-texts.ts';
import { parseArgs } from '../../../src/cli/argparse/parse-args.ts';
import { helpText } from '../../../src/cli/jopt/help-text.ts';
import type { OptionSpecs } from '../../../src/cli/jopt/option-spec.ts';
import { parseOptions } from '../../../src/cli/jopt/parse-options.ts';
import { type CommandName, introduction } from '../../../src/cli/tool/introductions.ts';
import { optionFacts } from '../../../tools/command-texts/option-facts.ts';
import { repositoryPath } from '../../support/paths.ts';

const extension = import.meta.url.slice(-3);
const isArgTool = (spec: ArgToolSpec | OptionSpecs): spec is ArgToolSpec => 'prog' in spec;
const verbsOf = (spec: ArgToolSpec) => Object.keys(spec.commands?.verbs ?? {});

async function specOf(command: string) {
  const module = await import(`../../../src/cli/options/${command}${extension}`);
  return Object.values(module)[0] as ArgToolSpec | OptionSpecs;
}

function commandsIn(folder: string) {
  return readdirSync(repositoryPath(folder))
    .filter((file) => /^(kafka|zookeeper)-/.test(file))
    .map((file) => file.replace(/\.\w+$/, '') as CommandName);
}

function examplesIn(help: string, command: string) {
  const lines = help.split('\n').filter((line) => line.startsWith(`  ${command} `));
  assert.ok(lines.length > 0, `no example in:\n${help}`);
  return lines.map((line) => line.trim().split(' ').slice(1));
}

describe("help shows Apache's option names, arguments and defaults", () => {
  for (const command of commandsIn('test/golden/options')) {
    const recorded = JSON.parse(readFileSync(repositoryPath(`test/golden/options/${command}.json`), 'utf8'));
    for (const [line, facts] of Object.entries(recorded)) {
      it(`${command} ${line}`, async () => {
        const spec = await specOf(command);
        const help = isArgTool(spec)
          ? helpOf(
              spec,
              verbsOf(spec).find((verb) => line.split(' ').includes(verb)),
            )
          : helpText(spec);
        assert.deepEqual(optionFacts(help), facts);
      });
    }
  }
});

describe('every command and subcommand has examples that its parser accepts', () => {
  for (const command of commandsIn('src/cli/options')) {
    it(command, async () => {
      const spec = await specOf(command);
      if (!isArgTool(spec)) {
        for (const args of examplesIn(introduction(command), command))
          assert.deepEqual(parseOptions(spec, args).rest, []);
        return;
      }
      for (const verb of spec.commands === undefined ? [undefined] : verbsOf(spec)) {
        for (const args of examplesIn(helpOf(spec, verb), command))
          assert.equal(parseArgs(spec, args).verb, verb);
      }
    });
  }
});
