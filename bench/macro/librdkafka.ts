import { join } from 'node:path';
import { run } from '../../tools/peers/process.ts';
import { type Toolbox, versions } from '../../tools/peers/toolbox.ts';
import { newDirectory } from './brokers.ts';
import type { Job } from './turns.ts';

export const installLibrdkafka = (toolbox: Toolbox): Promise<string> =>
  toolbox.conda(`librdkafka=${versions.librdkafka}`);

/** Compiles the C source at `path` below bench/macro; resolves to the program. */
export async function compileWithLibrdkafka(job: Job, path: string): Promise<string> {
  const root = await installLibrdkafka(job.toolbox);
  const program = join(newDirectory(job), 'librdkafka');
  const library = [`-I${root}/include`, `-L${root}/lib`, `-Wl,-rpath,${root}/lib`, '-lrdkafka'];
  await run('cc', [
    '-O2',
    '-pthread',
    '-o',
    program,
    join(job.toolbox.root, 'bench/macro', path),
    ...library,
  ]);
  return program;
}
