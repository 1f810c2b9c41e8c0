import { parseArgs } from 'node:util';
import { Missing, Toolbox } from '../../../tools/peers/toolbox.ts';
import { TABLES } from './all-tables.ts';
import { runTable, type Summary } from './run-table.ts';

const usage = `usage: npm run compare -- [TABLE...] [OPTION...]
Compares the working tree with the last release and with each table's peers. Fails if a cell is worse.
Tables: ${Object.keys(TABLES).join(', ')}
  --against SIDE[,SIDE...]  release numbers, peers or "working tree"
  --build SIDE              judges this side instead of the working tree
  --only TEXT               only cells whose names contain the text; repeat it to select fewer
  --quick                   a fixed sample of each table
  --fresh                   does not use the cached results of releases and peers
  --verbose                 prints all observations`;

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      against: { type: 'string' },
      build: { type: 'string' },
      only: { type: 'string', multiple: true },
      quick: { type: 'boolean', default: false },
      fresh: { type: 'boolean', default: false },
      verbose: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help || positionals.some((name) => !Object.hasOwn(TABLES, name))) {
    console.log(usage);
    return values.help ? 0 : 2;
  }
  const toolbox = new Toolbox({ isThrifty: true });
  const options = { ...values, against: values.against?.split(','), toolbox, say: console.log };
  const summaries: Summary[] = [];
  for (const [name, load] of Object.entries(TABLES)) {
    if (positionals.length > 0 && !positionals.includes(name)) continue;
    const table = await load();
    console.log(`${name}: ${table.shows}`);
    try {
      summaries.push(...(await runTable(table, options)));
    } catch (error) {
      if (!(error instanceof Missing)) throw error;
      summaries.push({ isWorse: false, text: `${name}: skipped, needs ${error.message}` });
    }
  }
  console.log(`\n${summaries.map(({ text }) => text).join('\n')}`);
  return summaries.some(({ isWorse }) => isWorse) ? 1 : 0;
}

process.exitCode = await main();
