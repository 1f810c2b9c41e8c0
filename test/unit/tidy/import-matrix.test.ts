import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { MATRIX } from '../../../tools/tidy/import-matrix.ts';
import { ROOT } from '../../support/paths.ts';

it('every row of the import matrix is about a folder or a file that is there', () => {
  const missing = Object.keys(MATRIX).filter((folder) => !existsSync(join(ROOT, `src/${folder}`)));
  assert.deepEqual(missing, []);
});
