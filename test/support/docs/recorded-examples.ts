import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { Block } from './page.ts';

const FILE = 'examples.json.gz';

export interface Example {
  readonly name: string;
  /** The example expects servers on the standard ports. */
  readonly needsServers: boolean;
  readonly blocks: readonly Block[];
}

/** What a release gave its users to run. */
export interface RecordedExamples {
  /** The README and the user pages that have runnable blocks, named by their paths. */
  readonly pages: readonly Example[];
  /** The text of each file in `config` and `examples`, by its path. */
  readonly files: Readonly<Record<string, string>>;
}

export function writeRecordedExamples(directory: string, examples: RecordedExamples): void {
  const pages = examples.pages.length;
  const files = Object.keys(examples.files).length;
  if (pages === 0 || files === 0)
    throw new Error(`found ${pages} pages and ${files} files, but every release has both`);
  writeFileSync(join(directory, FILE), gzipSync(JSON.stringify(examples, null, 1), { level: 9 }));
}

export function readRecordedExamples(directory: string): RecordedExamples {
  return JSON.parse(gunzipSync(readFileSync(join(directory, FILE))).toString()) as RecordedExamples;
}
