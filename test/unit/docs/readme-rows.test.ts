import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withLatencyRows } from '../../../bench/macro/readme-rows.ts';

const README = '| Idle memory | 2 MiB | 1 MiB |\n<!-- end -->';

const latencyTable = (backlogRatio: string) =>
  [
    `| a backlog is read | 1 / 2 | 3 / 4 | 5 / 6 | 7 / 8 | ${backlogRatio} | 0.10 | 9 | 10 | 1 |`,
    '| a replica moves | 1 / 2 | 10.0 / 20.0 | 50 / 60 | 70 / 80 | 2.00 (1.50 to 2.50) | 1.20 (1.10 to 1.30) | 25.0 | 65 | 5 |',
    '| a broker restarts (Java) | 1 / 2 | 900 / 90 | 1,800 / 300 | 2,000 / 400 | 0.10 | 0.17 | 95 | 350 | 1 |',
  ].join('\n');

it("the README's worst result is the latency row with the highest p99 ratio, also after a new run", () => {
  const first = withLatencyRows(README, latencyTable('1.33'));
  assert.match(
    first,
    /restarts \| 1,800 ms \(3\.9\.2\) \| 300 ms \| 0\.17 \| 350 ms \|\n\| p99 latency.*worst ratio: a replica moves \| 10\.0 ms/,
  );
  assert.equal(
    withLatencyRows(first, latencyTable('10.00')),
    first.replace(
      'a replica moves | 10.0 ms (3.9.2) | 20.0 ms | 2.00 | 25.0 ms',
      'a backlog is read | 3 ms (3.9.2) | 4 ms | 10.00 | 9 ms',
    ),
  );
});

it("the README's rows are not written without the latency table", () => {
  assert.throws(() => withLatencyRows(README, ''), /--only latency/);
});

it("the README's row says when the quartiles of its ratio include 1", () => {
  assert.match(
    withLatencyRows(README, latencyTable('2.61 (0.76 to 2.63)')),
    /\| 2\.61 \(the quartiles of 1 turns, 0\.76 to 2\.63, include 1\) \|/,
  );
});
