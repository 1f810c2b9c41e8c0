import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { Samples } from './table.ts';
import type { Job } from './turns.ts';

function readSamples(file: string, conditions: object): Samples {
  const saved = JSON.parse(readFileSync(resolve(process.env.INIT_CWD ?? '.', file), 'utf8'));
  const [then, now] = [saved.conditions, conditions].map((each) => JSON.stringify(each));
  if (then !== now) throw new Error(`--resume ${file} needs the conditions ${then}, but this run has ${now}`);
  return new Samples(saved.samples);
}

/** The samples of a run, with a new file for them. They begin with those of `resumedFile`, if its conditions are equal. */
export function openResults(
  root: string,
  conditions: object,
  resumedFile: string | undefined,
): Pick<Job, 'samples' | 'resumed' | 'save'> {
  const resumed = resumedFile === undefined ? new Samples() : readSamples(resumedFile, conditions);
  const samples = new Samples({ ...resumed.toJSON() });
  const file = join(root, '.cache/bench', `${new Date().toISOString().replaceAll(':', '-')}.json`);
  const save = (): void => {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, JSON.stringify({ conditions, samples }));
    console.log(`Saved for --resume ${file}`);
  };
  return { samples, resumed, save };
}
