import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { GOLDEN_ROOT } from '../golden-checks/tree.ts';

interface JavaAnswers {
  keys: { file: string; password: string; keyPassword: string; manager: string; chain: string[] }[];
  trust: { file: string; password?: string; trusted: string[] }[];
  names: { certificate: string; subject: string; others: string[] }[];
  rules: [rules: string, subject: string, answer: string][];
}

/** A file that tools/golden/make-tls-stores.mjs has made. */
export const goldenStore = (name: string): Buffer => readFileSync(join(GOLDEN_ROOT, 'tls/stores', name));

export const javaAnswers = (): JavaAnswers => JSON.parse(goldenStore('java.json').toString());
