const RESTART_LABEL = 'Longest delay of a record, while one of three brokers restarts';
const WORST_LABEL = 'Worst result for p99 latency, with three brokers';
/** A row of the latency table. Its times are pairs: Apache's, then Streamkeeper's. The last two are of Node 20. */
const LATENCY_ROW =
  /^\| ([^|]+) \| \S+ \/ \S+ \| (\S+ \/ \S+) \| (\S+ \/ \S+) \| \S+ \/ \S+ \| ([\d.]+) .*\| (\S+) \| (\S+) \| \d+ \|$/gm;

function rowOf(label: string, times: string): string {
  return `| ${label} | ${times.split(' / ').join(' ms | ')} ms |\n`;
}

/** Ends the README's table with two rows of the latency table: the restart, and the highest ratio to Apache's p99. */
export function withLatencyRows(readme: string, benchmarks: string): string {
  const rows = [...benchmarks.matchAll(LATENCY_ROW)].map(
    ([, name, p99, maximum, ratio, p99On20, maximumOn20]) => ({
      name,
      p99: `${p99} / ${p99On20}`,
      maximum: `${maximum} / ${maximumOn20}`,
      ratio: Number(ratio),
    }),
  );
  const restart = rows.find(({ name }) => name === 'a broker restarts (Java)');
  if (restart === undefined)
    throw new Error(
      'the latency table has no restart row: run `npm run bench -- --only latency --with-node-20 --write`',
    );
  const worst = rows.reduce((highest, row) => (row.ratio > highest.ratio ? row : highest));
  return readme.replace(
    new RegExp(`^(?:\\| (?:${RESTART_LABEL}|${WORST_LABEL}).*\n)*<!-- end -->`, 'm'),
    `${rowOf(RESTART_LABEL, restart.maximum)}${rowOf(`${WORST_LABEL}: ${worst.name}`, worst.p99)}<!-- end -->`,
  );
}
