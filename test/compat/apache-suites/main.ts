import { parseArgs } from 'node:util';
import { Toolbox } from '../../../tools/peers/toolbox.ts';
import { allSuites } from './all-suites.ts';
import { DEFAULT_JVMS, runSuite } from './run-suite.ts';
import { type Selection, type Suite, selectionsOf, simpleName } from './suite.ts';

const usage = `usage: node dist/test/compat/apache-suites/main.js SUITE [CLASS[#METHODS]...] [--jvms N] [--target ours|apache]
  SUITE      ${allSuites.map(({ name }) => name).join(', ')}
  CLASS      the simple name of a class in the suite's tests.txt, or any full class name; default: all in tests.txt
  METHODS    a regular expression for whole method names
  --jvms     classes at a time; default ${DEFAULT_JVMS}
  --target   apache runs the tests on Apache's own servers
SERVER_LOG sets the log level of the servers; default warn.`;

function select(suite: Suite, argument: string): Selection[] {
  const [name = '', methods] = argument.split('#');
  const listed = selectionsOf(suite, false).filter(
    ({ className }) => className === name || simpleName(className) === name,
  );
  if (methods === undefined && listed.length > 0) return listed;
  return [{ className: listed[0]?.className ?? name, methods: methods ?? '.*' }];
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      jvms: { type: 'string', default: `${DEFAULT_JVMS}` },
      target: { type: 'string', default: 'ours' },
      help: { type: 'boolean', default: false },
    },
  });
  const [suiteName, ...classes] = positionals;
  const suite = allSuites.find(({ name }) => name === suiteName);
  const which = values.target;
  if (
    values.help ||
    suite === undefined ||
    !/^[1-9]\d*$/.test(values.jvms) ||
    (which !== 'ours' && which !== 'apache')
  ) {
    console.log(usage);
    return values.help ? 0 : 2;
  }
  const { summary, problems, resultsDir } = await runSuite(suite, {
    toolbox: new Toolbox(),
    quick: false,
    which,
    say: console.log,
    only: classes.length === 0 ? undefined : classes.flatMap((argument) => select(suite, argument)),
    jvms: Number(values.jvms),
  });
  console.log(['', ...problems, summary, `Results and logs are in ${resultsDir}`].join('\n'));
  return problems.length === 0 ? 0 : 1;
}

process.exitCode = await main();
