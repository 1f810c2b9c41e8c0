import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryPath } from './paths.ts';

/** Ensures that a package directory has type declarations for the current sources. */
export function provideDeclarations(home: string): void {
  const [built, wanted] = [repositoryPath('dist/types'), join(home, 'dist/types')];
  // tools/test/main.mjs writes them once, before all tests.
  if (process.env.STREAMKEEPER_DECLARATIONS_BUILT === undefined) {
    execFileSync(process.execPath, [repositoryPath('tools/build/types.mjs'), wanted], { stdio: 'inherit' });
  } else if (wanted !== built) {
    cpSync(built, wanted, { recursive: true });
  }
}
