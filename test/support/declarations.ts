import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

/** Sees to it that a package's directory has the declarations of today's sources, which take seconds to write. */
export function provideDeclarations(home: string): void {
  const [built, wanted] = [join(ROOT, 'dist/types'), join(home, 'dist/types')];
  // A whole run of tools/test.mjs writes them once, before all tests.
  if (process.env.STREAMKEEPER_DECLARATIONS_BUILT === undefined) {
    execFileSync(process.execPath, [join(ROOT, 'tools/types.mjs'), wanted], { stdio: 'inherit' });
  } else if (wanted !== built) {
    cpSync(built, wanted, { recursive: true });
  }
}
