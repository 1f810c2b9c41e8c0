import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../paths.ts';

/** The checkout whose pages the tests run. The scenarios of the last release's manual set it to that release. */
export const MANUAL_ROOT: string = process.env['STREAMKEEPER_MANUAL'] ?? ROOT;

/** The text of a page whose examples a test runs. */
export function readManual(page: string, root: string = MANUAL_ROOT): string {
  return readFileSync(join(root, page), 'utf8');
}
