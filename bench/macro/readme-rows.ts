import { versions } from '../../tools/peers/toolbox.ts';

const RESTART_LABEL = 'Longest delay of a record, while one of three brokers restarts';
const WORST_LABEL = 'p99 latency with three brokers, in the case with the worst ratio';
/** A row of the latency table. Its times are pairs: Apache's, then Streamkeeper's. The last two are of Node 20. */
const LATENCY_ROW =
  /^\| ([^|]+) \| \S+ \/ \S+ \| (\S+ \/ \S+) \| (\S+ \/ \S+) \| \S+ \/ \S+ \| ([\d.][^|]*) \| ([\d.][^|]*) \| (\S+) \| (\S+) \| (\d+) \|$/gm;

interface Latency {
  /** Apache's time, then Streamkeeper's, with a slash between them. */
  readonly times: string;
  /** The median, followed by its quartiles if there are several turns. */
  readonly ratio: string;
  readonly onNode20: string;
  readonly turns: string;
}

function ratioCell({ ratio, turns }: Latency): string {
  const [, median = ratio, lower, upper] = /^(\S+) \((\S+) to (\S+)\)$/.exec(ratio) ?? [];
  const isUnclear = Number(lower) <= 1 && Number(upper) >= 1;
  return isUnclear ? `${median} (the quartiles of ${turns} turns, ${lower} to ${upper}, include 1)` : median;
}

function rowOf(label: string, latency: Latency): string {
  const { times, onNode20 } = latency;
  const [apache, ours] = times.split(' / ');
  return `| ${label} | ${apache} ms (${versions.kafka}) | ${ours} ms | ${ratioCell(latency)} | ${onNode20} ms |\n`;
}

/** Ends the README's table with two rows of the latency table: the restart, and the highest ratio to Apache's p99. */
export function withLatencyRows(readme: string, benchmarks: string): string {
  const rows = [...benchmarks.matchAll(LATENCY_ROW)].map(
    ([
      ,
      name = '',
      p99 = '',
      maximum = '',
      p99Ratio = '',
      maximumRatio = '',
      p99On20 = '',
      maximumOn20 = '',
      turns = '',
    ]) => ({
      name,
      p99: { times: p99, ratio: p99Ratio, onNode20: p99On20, turns },
      maximum: { times: maximum, ratio: maximumRatio, onNode20: maximumOn20, turns },
    }),
  );
  const restart = rows.find(({ name }) => name === 'a broker restarts (Java)');
  if (restart === undefined)
    throw new Error(
      'the latency table has no restart row: run `npm run bench -- --only latency --with-node-20 --write`',
    );
  const worst = rows.reduce((highest, row) =>
    Number.parseFloat(row.p99.ratio) > Number.parseFloat(highest.p99.ratio) ? row : highest,
  );
  return readme.replace(
    new RegExp(`^(?:\\| (?:${RESTART_LABEL}|${WORST_LABEL}).*\n)*<!-- end -->`, 'm'),
    `${rowOf(RESTART_LABEL, restart.maximum)}${rowOf(`${WORST_LABEL}: ${worst.name}`, worst.p99)}<!-- end -->`,
  );
}
