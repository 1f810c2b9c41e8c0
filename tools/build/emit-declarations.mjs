// Emits the declarations of the source files that a caller asks for. The compiler alone would parse and emit
// every file that they import, which is several times as many.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isolatedDeclarationSync } from 'rolldown/experimental';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** The bundler drops a comment on a union member, which may be the only description of an error code. */
const DOCUMENTED_UNION_MEMBER = /\*\/\s*\| /;
/** The compiler omits the `override` modifier: a user's version of the base class may lack the member. */
const OVERRIDE = /^(\s+)override /gm;

/** The bundler's declarations of a file below `src`. Undefined if it needs the compiler, mostly to infer a type. */
export function annotatedDeclarations(file) {
  const path = join(ROOT, 'src', file);
  const source = readFileSync(path, 'utf8');
  if (DOCUMENTED_UNION_MEMBER.test(source)) return undefined;
  const { code, errors } = isolatedDeclarationSync(path, source, { stripInternal: true });
  return errors.length === 0 ? code.replace(OVERRIDE, '$1') : undefined;
}

/** The compiler's declarations of files below `src`, and of all that they import, by file. */
export function inferredDeclarations(files) {
  const folder = mkdtempSync(join(tmpdir(), 'streamkeeper-declarations-'));
  try {
    const project = {
      extends: join(ROOT, 'tsconfig.types.json'),
      compilerOptions: { outDir: folder, typeRoots: [join(ROOT, 'node_modules/@types')] },
      files: files.map((file) => join(ROOT, 'src', file)),
    };
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(project));
    // Checking the types is left to the part `modules`. With several threads, each would resolve the shared
    // types again.
    const args = [
      join(ROOT, 'node_modules/typescript/bin/tsc'),
      '-p',
      folder,
      '--noCheck',
      '--singleThreaded',
    ];
    const { status } = spawnSync(process.execPath, args, { cwd: ROOT, stdio: 'inherit' });
    if (status !== 0) throw new Error('the compiler could not emit the declarations');
    const emitted = readdirSync(folder, { recursive: true }).filter((name) => name.endsWith('.d.ts'));
    return new Map(
      emitted.map((name) => [name.replace(/\.d\.ts$/, '.ts'), readFileSync(join(folder, name), 'utf8')]),
    );
  } finally {
    rmSync(folder, { recursive: true });
  }
}
