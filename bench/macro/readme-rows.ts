/** The README's table, which repeats figures of the page of benchmarks. */
import { versions } from '../../tools/peers/toolbox.ts';
import { APACHE, NEW_APACHE, OURS } from './makes.ts';
import { formatRatio, markdown, tableIn } from './table.ts';

/** The markers of the tables that it repeats. */
export const README_SOURCES = ['startup', 'durability', 'latency'] as const;

/** The cells of a row, by the heads of their columns. */
type Row = Readonly<Record<string, string | undefined>>;

/** The rows of all tables in a text. */
function rowsIn(text: string): Row[] {
  const cellsOf = (line: string): string[] => line.slice(2, -2).split(' | ');
  return (text.match(/(?:^\|.*\n)+/gm) ?? []).flatMap((table) => {
    const [head = [], , ...rows] = table.trim().split('\n').map(cellsOf);
    return rows.map((cells) => Object.fromEntries(head.map((column, at) => [column, cells[at]])));
  });
}

function find(rows: readonly Row[], column: string, name: string): Row {
  const row = rows.find((each) => each[column] === name);
  if (row === undefined) throw new Error(`the benchmarks have no row "${name}" under "${column}"`);
  return row;
}

const numberOf = (cell = ''): number => Number.parseFloat(cell.replaceAll(',', ''));

function ratioCell(cell = ''): string {
  const [, median = cell, lower, upper] = /^(\S+) \((\S+) to (\S+)\)$/.exec(cell) ?? [];
  const isUnclear = Number(lower) <= 1 && Number(upper) >= 1;
  return isUnclear ? `${median} (the quartiles, ${lower} to ${upper}, include 1)` : median;
}

/** Compares with the Apache that needs less. */
function startRow(label: string, row: Row): string[] {
  const [old, kraft] = [row[`${APACHE} ${versions.kafka}`], row[NEW_APACHE]];
  const [apache, version] =
    numberOf(kraft) < numberOf(old) ? [kraft, versions.newKafka] : [old, versions.kafka];
  const ratio = formatRatio(numberOf(row[OURS]) / numberOf(apache));
  return [label, `${apache} ${row.unit} (${version})`, `${row[OURS]} ${row.unit}`, ratio];
}

function rateRow(label: string, row: Row): string[] {
  return [label, `${row[APACHE]} ${row.unit}`, `${row[OURS]} ${row.unit}`, ratioCell(row['rate / Apache'])];
}

function latencyRow(label: string, row: Row, column: 'p99' | 'maximum'): string[] {
  const times = (row[column] ?? '').split(' / ').map((time) => `${time} ms`);
  return [label, ...times, ratioCell(row[`${column}, × Apache`])];
}

/**
 * The caption and the table. Undefined until the captions of all its sources contain `measured`, which names a
 * version and a machine.
 */
export function readmeTable(benchmarks: string, measured: string): string | undefined {
  const texts = README_SOURCES.map((marker) => tableIn(benchmarks, marker));
  if (!texts.every((text) => text.includes(measured))) return undefined;
  const [starts = [], rates = [], delays = []] = texts.map(rowsIn);
  const produce = 'one broker: 1 KB records';
  const withDefaults = (name: string): Row => find(rates, 'both with defaults', name);
  const p99Ratio = (row: Row): number => numberOf(row['p99, × Apache']);
  const worst = delays.reduce((highest, row) => (p99Ratio(row) > p99Ratio(highest) ? row : highest));
  const rows = [
    startRow('Start to ready, after the first start', find(starts, 'measure', 'start to ready')),
    startRow('Idle memory', find(starts, 'measure', 'memory idle')),
    rateRow(
      'Produce 1 KB records to one partition, with defaults (only Streamkeeper syncs)',
      withDefaults(produce),
    ),
    rateRow(
      'Produce JSON to 200 partitions, with defaults',
      withDefaults('one broker: 200 partitions with default settings'),
    ),
    rateRow('Consume 1 KB records from files, with defaults', withDefaults('one broker: consume from files')),
    rateRow('Produce 1 KB records to one partition, both synced', find(rates, 'both synced', produce)),
    latencyRow(
      'Longest delay of a record, while one of three brokers restarts',
      find(delays, 'during', 'a broker restarts (Java)'),
      'maximum',
    ),
    latencyRow(
      `p99 latency with three brokers, in the case with the worst ratio: ${worst.during}`,
      worst,
      'p99',
    ),
  ];
  const [caption] = /^Apache .* on this disk\./m.exec(tableIn(benchmarks, 'durability')) ?? [];
  return `${caption}\n\n${markdown(['Measure', APACHE, OURS, 'Ratio'], rows)}`;
}
