const WORST_LABEL = 'Worst result: longest wait of another client, while one consumes at full speed';
const WORST_ROW = /^\| light: consume 1 KB, longest stall \| ms \| (\S+) \| \S+ \| (\S+) \|/m;
const RESTART_LABEL = 'Longest delay of a record, while one of three brokers restarts';
/** The maxima of Apache and Streamkeeper. */
const RESTART_ROW = /^\| a broker restarts \(Java\) \|(?:[^|]*\|){2} (\S+) \/ (\S+) \|/m;

function rowOf(label: string, pattern: RegExp, page: string): string {
  const [, apache, ours] = pattern.exec(page) ?? [];
  if (ours === undefined) throw new Error(`no measured row matches ${pattern}`);
  return `| ${label} | ${apache} ms | ${ours} ms |\n`;
}

/** Ends the README's table with the restart, once it is measured, and with the broker's worst ratio to Apache's. */
export function withRowsOfOtherTables(readme: string, benchmarks: string, measurements: string): string {
  const restart = benchmarks.includes('\n| during |') ? rowOf(RESTART_LABEL, RESTART_ROW, benchmarks) : '';
  return readme.replace(
    new RegExp(`^(?:\\| (?:${RESTART_LABEL}|${WORST_LABEL}).*\n)*<!-- end -->`, 'm'),
    `${restart}${rowOf(WORST_LABEL, WORST_ROW, measurements)}<!-- end -->`,
  );
}
