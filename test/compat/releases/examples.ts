/** The examples of the earlier releases, all in the form of documentation pages. Names start with the release: `2/README.md`. */
import { cpSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Workspace } from '../../../tools/workspace.ts';
import type { Block, Directive } from '../../support/docs/page.ts';
import { type Example, readRecordedExamples } from '../../support/docs/recorded-examples.ts';
import { FOUND_WITHIN_SEEDS, PLANTED_BUGS } from '../../support/planted-bugs.ts';
import { withExceptions } from './exceptions.ts';

const FIXED_PROGRAM_SEEDS = 10;
const COPY_FILES = 'cp -R --';

type Step = readonly [language: string, text: string, ...directives: Directive[]];

function script(name: string, needsServers: boolean, steps: readonly Step[]): Example {
  const blocks = steps.map(
    ([language, text, ...directives], index): Block => ({
      page: name,
      line: index + 1,
      language,
      text: `${text}\n`,
      directives,
    }),
  );
  return { name, needsServers, blocks };
}

/** A program of `examples/simulate` breaks its rule, and its fixed version does not. */
function simulationSteps(program: string): Step[] {
  const rule = new Map<string, string>(Object.entries(PLANTED_BUGS)).get(program);
  const command = `node examples/simulate/run.mjs ${program}`;
  return [
    ['sh', `${command} mistaken ${FOUND_WITHIN_SEEDS}`, { kind: 'exits', code: 1 }],
    ['text', `seed ... breaks '${rule}'...\n...`],
    ['sh', `${command} mended ${FIXED_PROGRAM_SEEDS}`],
  ];
}

const produce = (topic: string, ...records: string[]): string =>
  `printf '%s\\n' '${records.join("' '")}' | kafka-console-producer --bootstrap-server 127.0.0.1:9092 --topic ${topic} --property parse.key=true --property key.separator== >/dev/null`;

const consume = (topic: string, options = ''): string =>
  `kafka-console-consumer --bootstrap-server 127.0.0.1:9092 --topic ${topic} --from-beginning --max-messages 1 --property print.key=true --property key.separator== ${options} 2>/dev/null`;

/** For each program of `examples/streams`: the commands that feed it and read its first result, and that result. */
const STREAMS_EXCHANGES: Readonly<Record<string, { commands: string[]; result: string }>> = {
  'word-count': {
    commands: [
      produce('lines', 'line=Hello'),
      consume('word-counts', '--value-deserializer org.apache.kafka.common.serialization.LongDeserializer'),
    ],
    result: 'hello=1',
  },
  enrichment: {
    commands: [
      produce('customers', 'c1={"name":"Ada"}'),
      produce('orders', 'o1={"customer":"c1","total":5}'),
      consume('bills'),
    ],
    result: 'c1={"to":"Ada","total":5}',
  },
};

function streamsSteps(program: string): Step[] {
  const steps: Step[] = [
    ['sh', `node examples/streams/run.mjs ${program}`, { kind: 'stays', name: program }],
    ['text', '...\nrunning'],
  ];
  const exchange = STREAMS_EXCHANGES[program];
  if (exchange !== undefined) steps.push(['sh', exchange.commands.join('\n')], ['text', exchange.result]);
  return [...steps, ['console', '^C']];
}

/** How to run a file of a release. Configuration files and the `run.mjs` launchers are not examples themselves. */
function examplesOfFile(release: string, path: string): Example[] {
  const name = `${release}/${path}`;
  const program = basename(path, '.mjs');
  const folder = dirname(path);
  if (folder === 'config' || (folder.startsWith('examples/') && program === 'run')) return [];
  // These need pytest, JUnit and a container platform.
  if (['examples/pytest', 'examples/junit', 'examples/containers'].includes(folder)) return [];
  if (folder === 'programs') return [script(name, false, [['sh', `node ${path}`]])];
  if (folder === 'examples/simulate') return [script(name, false, simulationSteps(program))];
  if (folder === 'examples/streams') return [script(name, true, streamsSteps(program))];
  throw new Error(`no commands are known for ${name}: add them to test/compat/releases/examples.ts`);
}

/** Writes the files of a release to `target`, and returns its examples. */
function unpackRelease(directory: string, target: string): Example[] {
  const release = basename(directory);
  const { pages, files } = readRecordedExamples(directory);
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(target, path)), { recursive: true });
    writeFileSync(join(target, path), text);
  }
  const paths = Object.keys(files);
  const programs = join(directory, 'programs');
  if (existsSync(programs)) {
    cpSync(programs, join(target, 'programs'), { recursive: true });
    paths.unshift(...readdirSync(programs).map((name) => `programs/${name}`));
  }
  const namedPages = pages.map((page) => {
    const name = `${release}/${page.name}`;
    return { ...page, name, blocks: page.blocks.map((block) => ({ ...block, page: name })) };
  });
  return [...paths.flatMap((path) => examplesOfFile(release, path)), ...namedPages].map((example) => {
    const copyFiles = script(example.name, false, [['sh', `${COPY_FILES} '${target}/.' .`]]);
    return { ...example, blocks: [...copyFiles.blocks, ...example.blocks] };
  });
}

/** The examples of all releases. Each starts by copying its release's files to its working directory. */
export function unpackExamples(releases: string, workspace: Workspace): Example[] {
  const numbers = readdirSync(releases).filter((name) => /^\d+$/.test(name));
  return withExceptions(
    numbers.flatMap((release) => unpackRelease(join(releases, release), workspace.dir(`release-${release}`))),
  );
}

const withoutPositions = (blocks: readonly Block[]): string =>
  JSON.stringify(blocks, (key, value: unknown) => (key === 'page' || key === 'line' ? undefined : value));

const codeOf = ({ blocks }: Example): string =>
  withoutPositions(blocks.filter(({ language }) => language === 'ts'));

/** Keeps the last of equal examples. One that names a folder of its release's files equals no other. */
export function distinctExamples(examples: readonly Example[]): Example[] {
  const identity = ({ name, needsServers, blocks }: Example): string => {
    const content = withoutPositions(blocks.filter(({ text }) => !text.startsWith(COPY_FILES)));
    return /\b(config\/|examples|programs)/.test(content) ? name + content : `${needsServers}${content}`;
  };
  return [...new Map(examples.map((example) => [identity(example), example])).values()];
}

/** The blocks of the examples that will run, and of the first example with each other TypeScript code. */
export function blocksToCompile(examples: readonly Example[], running: readonly Example[]): Block[] {
  const compiled = examples.filter(({ name }) => running.some((example) => example.name === name));
  const seen = new Set(compiled.map(codeOf));
  for (const example of examples) {
    const code = codeOf(example);
    if (!seen.has(code)) compiled.push(example);
    seen.add(code);
  }
  return compiled.flatMap(({ blocks }) => blocks);
}
