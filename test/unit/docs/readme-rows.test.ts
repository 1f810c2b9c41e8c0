import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readmeTable } from '../../../bench/macro/readme-rows.ts';

const MEASURED = 'Streamkeeper 1.0.0 on 2 cores';

const page = (backlogRatio: string, latencyMeasured = MEASURED) => `
<!-- startup -->
${MEASURED}.

| measure | unit | Apache 3.9.2 | Apache 4.4.0 | Streamkeeper |
|---|---|---|---|---|
| start to ready | ms | 2,000 | 2,500 | 200 |
| memory idle | MiB | 500 | 400 | 100 |
<!-- end -->
<!-- durability -->
Apache Kafka 3.9.2 vs. ${MEASURED}. An fsync takes 0.20 ms on this disk. A slow fsync takes 2 ms longer.

| both with defaults | unit | Apache | Streamkeeper | rate / Apache |
|---|---|---|---|---|
| one broker: 1 KB records | MB/s | 100 | 90.0 | 0.90 (0.85 to 0.95) |
| one broker: 200 partitions with default settings | MB/s | 100 | 150 | 1.50 (1.40 to 1.60) |
| one broker: consume from files | MB/s | 1,000 | 1,010 | 1.01 (0.90 to 1.10) |

| both synced | unit | Apache | Streamkeeper | rate / Apache |
|---|---|---|---|---|
| one broker: 1 KB records | MB/s | 30.0 | 90.0 | 3.00 (2.90 to 3.10) |
<!-- end -->
<!-- latency -->
${latencyMeasured}.

| during | p99 | maximum | p99, × Apache | maximum, × Apache |
|---|---|---|---|---|
| a backlog is read | 3 / 4 | 5 / 6 | ${backlogRatio} | 0.10 |
| a replica moves | 10.0 / 20.0 | 50 / 60 | 2.00 (1.50 to 2.50) | 1.20 (1.10 to 1.30) |
| a broker restarts (Java) | 900 / 90 | 1,800 / 300 | 0.10 | 0.17 |
<!-- end -->
`;

it("the README's table has the rates with defaults before the synced one, and names the time of an fsync", () => {
  assert.deepEqual(readmeTable(page('1.33'), MEASURED)?.split('\n'), [
    `Apache Kafka 3.9.2 vs. ${MEASURED}. An fsync takes 0.20 ms on this disk.`,
    '',
    '| Measure | Apache | Streamkeeper | Ratio |',
    '|---|---|---|---|',
    '| Start to ready, after the first start | 2,000 ms (3.9.2) | 200 ms | 0.10 |',
    '| Idle memory | 400 MiB (4.4.0) | 100 MiB | 0.25 |',
    '| Produce 1 KB records to one partition, with defaults (only Streamkeeper syncs) | 100 MB/s | 90.0 MB/s | 0.90 |',
    '| Produce JSON to 200 partitions, with defaults | 100 MB/s | 150 MB/s | 1.50 |',
    '| Consume 1 KB records from files, with defaults | 1,000 MB/s | 1,010 MB/s | 1.01 (the quartiles, 0.90 to 1.10, include 1) |',
    '| Produce 1 KB records to one partition, both synced | 30.0 MB/s | 90.0 MB/s | 3.00 |',
    '| Longest delay of a record, while one of three brokers restarts | 1,800 ms | 300 ms | 0.17 |',
    '| p99 latency with three brokers, in the case with the worst ratio: a replica moves | 10.0 ms | 20.0 ms | 2.00 |',
  ]);
});

it("the README's worst result is the latency row with the highest p99 ratio", () => {
  assert.match(
    readmeTable(page('10.00'), MEASURED) ?? '',
    /ratio: a backlog is read \| 3 ms \| 4 ms \| 10\.00 \|$/,
  );
});

it("the README's table is not made from the figures of different versions", () => {
  assert.equal(readmeTable(page('1.33', 'Streamkeeper 0.9.0 on 2 cores'), MEASURED), undefined);
});
