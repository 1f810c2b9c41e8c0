import { pathToFileURL } from 'node:url';
import { NAMED_MUTATIONS } from '../mutation/named/index.ts';
import { mutatedSources } from '../mutation/named/mutation.ts';
import { runTask } from './run-task.ts';

/** The compiled code that runs seeds, in this thread or in a worker thread. */
export interface Build {
  readonly run: typeof runTask;
  readonly worker: URL;
}

/** Calls `use` with this build, or with a temporary copy that lacks the safety rules in `without`. */
export async function withBuild<T>(
  without: readonly string[],
  use: (build: Build) => Promise<T>,
): Promise<T> {
  if (without.length === 0) return use({ run: runTask, worker: new URL('./worker.js', import.meta.url) });
  const sources = mutatedSources(NAMED_MUTATIONS.filter(({ name }) => without.includes(name)));
  const { BuildCopy } = await import('../mutation/build-copy.ts');
  const copy = new BuildCopy();
  const urlOf = (name: string): URL => pathToFileURL(copy.compiled(`test/swarm/${name}`));
  try {
    for (const [file, source] of sources) copy.replace(file, source);
    return await use({
      run: async (task) => (await import(urlOf('run-task.ts').href)).runTask(task),
      worker: urlOf('worker.ts'),
    });
  } finally {
    copy.remove();
  }
}
