import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { Command } from 'commander';
import { OutputBuffer } from '../../../../src/cli/console/formatters/output-buffer.ts';
import { completionScript } from '../../../../src/cli/subcommands/completion.ts';
import { recordFormat } from '../../../../src/cli/subcommands/record-format.ts';
import { parseBegin } from '../../../../src/cli/subcommands/record-range.ts';
import { UsageError } from '../../../../src/cli/subcommands/subcommand.ts';
import { recordJson } from '../../../../src/clients/kafka/consumer/record-json.ts';
import type { ConsumerRecord } from '../../../../src/clients/kafka/consumer/state/consumer-record.ts';
import { unlessInstalled } from '../../../support/system-features.ts';

const record: ConsumerRecord = {
  topic: 't',
  partition: 1,
  offset: 7,
  timestamp: 1000,
  timestampType: 'CreateTime',
  key: null,
  value: Buffer.from('v'),
  headers: [
    { key: 'h', value: Buffer.from([0xff]) },
    { key: 'i', value: null },
  ],
  leaderEpoch: 0,
  deliveryCount: undefined,
  unparsed: undefined,
};

describe('where consume begins', () => {
  for (const [text, expected] of [
    ['beginning', 'beginning'],
    ['latest', 'end'],
    ['stored', 'stored'],
    ['5', { offset: 5 }],
    ['-5', { beforeEnd: 5 }],
    ['@-1s', { timestampMs: 59_000 }],
    ['s@1700000000', { timestampMs: 1_700_000_000_000 }],
    ['s@1700000000000', { timestampMs: 1_700_000_000_000 }],
    ['s@2026-01-31T12:00:00Z', { timestampMs: Date.UTC(2026, 0, 31, 12) }],
  ] as const) {
    it(text, () => assert.deepEqual(parseBegin(text, 60_000), expected));
  }

  it('an invalid position is rejected', () => {
    for (const text of ['soon', 's@soon', '1.5']) assert.throws(() => parseBegin(text, 60_000), UsageError);
  });
});

describe('how consume prints', () => {
  const printed = (format: string) => {
    const output = new OutputBuffer();
    recordFormat(format)(record, output);
    return output.take().toString();
  };

  it("formats as kcat's", () => {
    assert.equal(printed('%t-%p@%o %T [%k/%K] %s/%S 100%%\\n'), 't-1@7 1000 [/-1] v/1 100%\n');
    assert.throws(
      () => printed('%x'),
      /^UsageError: --format has the unknown placeholder %x: use one of %t %p/,
    );
  });

  it('JSON has every digit of a timestamp in nanoseconds', () => {
    const exactTimestamp = 1_798_158_000_123_456_789n;
    const json = recordJson({ ...record, timestamp: Number(exactTimestamp), exactTimestamp });
    assert.equal(json.exactTimestamp, '1798158000123456789');
  });

  it('JSON, with base64 for binary data', () => {
    assert.deepEqual(recordJson(record), {
      topic: 't',
      partition: 1,
      offset: 7,
      timestamp: 1000,
      timestampType: 'CreateTime',
      key: null,
      value: 'v',
      headers: [
        { key: 'h', valueBase64: '/w==' },
        { key: 'i', value: null },
      ],
    });
  });
});

describe('completion', () => {
  const program = new Command('prog');
  program
    .command('topic')
    .description("topics' verbs")
    .command('list')
    .alias('ls')
    .option('-a, --all', 'all');
  program.command('doctor');

  it('bash completes nested subcommands and options', {
    skip: unlessInstalled('bash'),
  }, () => {
    const complete = (...words: string[]) => {
      const line = ['prog', ...words].map((word) => `'${word}'`).join(' ');
      const ask = `COMP_WORDS=(${line}); COMP_CWORD=${words.length}; _prog; echo "\${COMPREPLY[@]}"`;
      const script = `${completionScript(program, 'bash')}\n${ask}`;
      return spawnSync('bash', { input: script, encoding: 'utf8' }).stdout.trim();
    };
    assert.equal(complete(''), 'topic doctor --help');
    assert.equal(complete('topic', 'l'), 'list ls');
    assert.equal(complete('topic', 'ls', '--'), '--all --help');
    assert.equal(complete('topic', '-x', 'value', 'ls', '--a'), '--all');
  });

  it('fish and zsh get the same completions', () => {
    assert.match(completionScript(program, 'zsh'), /^#compdef prog\n/);
    const fish = completionScript(program, 'fish');
    assert.match(fish, /^complete -c prog -f -n '__fish_use_subcommand' -a topic -d 'topics\\' verbs'$/m);
    assert.match(fish, /-l all -s a -d 'all'$/m);
  });
});
