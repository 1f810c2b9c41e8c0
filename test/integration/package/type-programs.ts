// Programs that use the types that differ from a release. Each compiles against that release and against today's package.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { Checkout } from '../../../tools/surface/checkout.ts';
import {
  type Declarations,
  installDeclarations,
  recordDeclarations,
} from '../../../tools/surface/declarations.ts';
import { ROOT, repositoryPath } from '../../support/paths.ts';

/** The file in `programs`, the releases that it is written for, and the differences that it is about. */
const TABLE: readonly (readonly [string, readonly number[], RegExp])[] = [
  ['broker-config', [1, 2, 3], /^(BrokerConfig|Listeners) needs/],
  ['servers', [1], /^(start|ConnectionInfo|DataNode)\b/],
  ['admin-and-errors', [1], /^(Admin|KafkaError|NetworkError)\./],
  ['byte-reader', [1], /^ByteReader\./],
  ['serde', [1, 2], /^Serde\./],
  ['registry-client', [2, 3], /^(\w+Serde\(|AsyncSerde\.|SchemaRegistry\.)/],
  ['schema-constructor', [2, 3], /^(typeof Schema|StoredSchema|Format)\b/],
  ['test-kit', [2], /^(SimulatedProcess|TestCluster|KafkaContainer|TestTopic)\b/],
  ['connector', [3], /^connect\.\w+Context needs/],
  ['streams', [3], /^(SerdeFor|Stream|Table|Cogrouped)\./],
  ['registry-streams', [3], /^SchemaRegistry\.display/],
  ['windowed-serdes', [3, 4], /^\w+WindowedSerde\(/],
  ['kafkajs', [1, 2, 3, 4, 5, 6], /^kafkajs\./],
  ['registry-state', [4], /^Stream\.groupByKey/],
];

const PROGRAMS = TABLE.map(([name, releases, subjects]) => {
  const text = readFileSync(repositoryPath(`test/integration/package/programs/${name}.ts.txt`), 'utf8');
  return { name, releases, subjects, text, words: new Set(text.replace(/\/\/.*/g, '').match(/\w+/g)) };
});

/** Whether a program for the release uses the member that differs, or its type if the member is gone. */
export function hasProgram(release: number, difference: string): boolean {
  const [owner = '', member = owner] =
    /^[\w.]+/.exec(difference.replace(/^typeof /, ''))?.[0].split('.') ?? [];
  const word = member === 'new' || difference.endsWith(': gone') ? owner : member;
  return PROGRAMS.some(
    ({ releases, subjects, words }) =>
      releases.includes(release) && subjects.test(difference) && words.has(word),
  );
}

function declarationsOf(release: number): Declarations {
  const path = repositoryPath(`test/golden/releases/${release}/surface/declarations.json.gz`);
  return JSON.parse(gunzipSync(readFileSync(path)).toString());
}

/** Compiles all programs on both sides, in one run of the compiler. */
export function compilePrograms(): { status: number | null; output: string } {
  const cwd = mkdtempSync(join(tmpdir(), 'streamkeeper-programs-'));
  try {
    const types = join(cwd, 'types');
    execFileSync(process.execPath, [repositoryPath('tools/build/types.mjs'), types]);
    installDeclarations(join(cwd, 'today'), recordDeclarations(new Checkout(ROOT), types));
    for (const release of new Set(PROGRAMS.flatMap(({ releases }) => releases)))
      installDeclarations(join(cwd, String(release)), declarationsOf(release));
    const files: string[] = [];
    for (const { name, releases, text } of PROGRAMS)
      for (const side of [...releases, 'today']) {
        const file = `${side}/${name}.mts`;
        writeFileSync(join(cwd, file), text);
        files.push(file);
      }
    const compilerOptions = {
      strict: true,
      noEmit: true,
      skipLibCheck: true,
      module: 'nodenext',
      target: 'esnext',
      lib: ['esnext'],
      types: ['node'],
      typeRoots: [repositoryPath('node_modules/@types')],
    };
    writeFileSync(join(cwd, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }));
    const compiler = repositoryPath('node_modules/typescript/bin/tsc');
    const { status, stdout, stderr } = spawnSync(process.execPath, [compiler], { cwd, encoding: 'utf8' });
    return { status, output: stdout + stderr };
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
