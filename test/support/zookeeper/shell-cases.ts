import assert from 'node:assert/strict';
import { goldenLines } from '../golden.ts';

export interface ShellCase {
  readonly name: string;
  /** A one-shot call, or lines that are typed. */
  readonly args?: readonly string[];
  readonly lines?: readonly string[];
  readonly stdout: string;
  readonly stderr: string;
  readonly code: number;
}

/**
 * The output of Apache's 3.9.5 shell against Apache's server. The cases ran in order on one initially empty
 * server. `<text>` stands for help or an explanation, whose wording is not compared.
 */
export const shellCases: readonly ShellCase[] = goldenLines<ShellCase>('zookeeper/shell/apache-3.9.5.jsonl');

/** The typed input. */
export function inputOf({ lines = [] }: ShellCase): string {
  return lines.map((line) => `${line}\n`).join('');
}

/** Lines of output without times, transaction numbers and addresses, which differ from run to run. */
function comparableOutput(text: string): string[] {
  return text
    .replace(/= (\w{3} \w{3} \d\d \d\d:\d\d:\d\d UTC) \d{4}/g, '= TIME')
    .replace(/(Zxid = |ephemeralOwner = )0x[1-9a-f][0-9a-f]*/g, '$1ID')
    .replace(/zxid: \d+/g, 'zxid: N')
    .replace(/127\.0\.0\.1:(\d+|PORT)/g, 'SERVER')
    .trimEnd()
    .split('\n');
}

/** Compares output with a recording, line by line. */
export function assertRecordedOutput(output: string, recorded: string, message?: string): void {
  const expected = comparableOutput(recorded);
  const actual = comparableOutput(output).map((line, index) => {
    const pattern = expected[index] ?? '';
    const source = pattern.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replaceAll('<text>', '.+');
    return new RegExp(`^${source}$`).test(line) ? pattern : line;
  });
  assert.deepEqual(actual, expected, message);
}
