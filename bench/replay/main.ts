import { parseArgs } from 'node:util';
import { format, markdown } from '../macro/table.ts';
import { replayLoads } from './all-loads.ts';
import { MeasuredServer } from './measured-server.ts';

const usage = `usage: npm run bench:replay -- [PATTERN] [--repetitions N] [--profile heap|cpu]
Replays requests against this checkout's servers, and prints their heap allocation and CPU time per partition.
  PATTERN        a regular expression for the names of the loads
  --repetitions  measured requests of each load (default 100 to 2,000, depending on their size)
  --profile      also lists the functions that allocate most, or that run longest`;

const { values, positionals } = parseArgs({
  options: { repetitions: { type: 'string' }, profile: { type: 'string' }, help: { type: 'boolean' } },
  allowPositionals: true,
});
const pattern = new RegExp(positionals.join('|'), 'i');
const loads = replayLoads.filter(({ name }) => pattern.test(name));
const profile = (['heap', 'cpu'] as const).find((kind) => kind === values.profile);
const isValid =
  loads.length > 0 && profile === values.profile && /^[1-9]\d*$/.test(values.repetitions ?? '1');
if (values.help === true || !isValid) {
  console.log([usage, 'Loads:', ...replayLoads.map(({ name }) => `  ${name}`)].join('\n'));
  process.exit(isValid ? 0 : 2);
}

const server = new MeasuredServer();
try {
  console.log(markdown(['request', 'per', 'heap bytes', 'CPU µs'], []));
  for (const load of loads) {
    const [count, unit] = load.per;
    const repetitions = Number(
      values.repetitions ?? Math.min(2000, Math.max(100, Math.ceil(10_000 / count))),
    );
    const cost = await server.measure(load, { repetitions, profile });
    console.log(`| ${load.name} | ${unit} | ${format(cost.heapBytes)} | ${format(cost.cpuMicroseconds)} |`);
    if (cost.profile !== undefined) console.log(cost.profile);
  }
} finally {
  await server.stop();
}
