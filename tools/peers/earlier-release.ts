import { run } from './process.ts';
import { Missing, type Toolbox } from './toolbox.ts';

const COMMITS = { 3: 'b18025f0', 4: 'eb2454e1' } as const;

/** Builds a release from the repository's history, and returns its directory. */
export function buildRelease(toolbox: Toolbox, release: keyof typeof COMMITS): Promise<string> {
  const commit = COMMITS[release];
  return toolbox.once(`release-${commit}`, async (cwd) => {
    const archive = `${cwd}/source.tar`;
    await run('git', ['archive', '-o', archive, commit], { cwd: toolbox.root }).catch((cause: unknown) => {
      throw new Missing(`commit ${commit}`, { cause });
    });
    await run('tar', ['xf', archive], { cwd });
    await run('npm', ['ci'], { cwd, timeoutMs: 900_000 });
  });
}
