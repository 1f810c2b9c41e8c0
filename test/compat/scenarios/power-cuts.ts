import { fileURLToPath } from 'node:url';
import { buildRelease } from '../../../tools/peers/earlier-release.ts';
import { run } from '../../../tools/peers/process.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { requireVolumes } from '../power-cuts/volume.ts';
import { type Context, lastLine, type Scenario } from '../scenario.ts';

const MAIN = fileURLToPath(new URL('../power-cuts/main.js', import.meta.url));

/** Runs a check in its own mount namespace, so that its mounts and loop devices end with its processes. */
async function runWithVolume({ toolbox }: Context, args: readonly string[]): Promise<string> {
  const workspace = new Workspace('power-cuts');
  try {
    await requireVolumes(toolbox, workspace);
    const command = ['--mount', process.execPath, MAIN, workspace.path, ...args];
    const { code, stdout, stderr } = await run('unshare', command, { timeoutMs: 900_000, mayFail: true });
    if (code !== 0) throw new Error(stderr);
    return lastLine(stdout);
  } finally {
    workspace.remove();
  }
}

const SHOWS_HANDOVER =
  "Apache's broker refuses the log directory until a clean stop; release 13 writes to it, and today's broker changes and repeats none of its records";

export const powerCutScenarios: readonly Scenario[] = [
  {
    name: 'power cuts on ext4',
    shows: 'acknowledged records, transactions and offset commits survive, and without fsync they do not',
    run: (context) => runWithVolume(context, ['cuts', context.quick ? '1' : '10']),
  },
  {
    name: 'another broker after a power cut',
    shows: SHOWS_HANDOVER,
    fullOnly: true,
    plan: { minutes: 2 },
    async run(context) {
      // Here a missing tool skips the scenario. In the other process, it would fail it.
      await Promise.all([context.toolbox.apache(), buildRelease(context.toolbox, 13)]);
      return runWithVolume(context, ['handover']);
    },
  },
  {
    name: 'another broker after kill -9',
    shows: SHOWS_HANDOVER,
    fullOnly: true,
    plan: { minutes: 2 },
    async run({ toolbox }) {
      // The check loads the clients, which most scenarios do not need.
      const { checkHandovers } = await import('../power-cuts/handover.ts');
      const workspace = new Workspace('handover');
      return checkHandovers(toolbox, workspace).finally(() => workspace.remove());
    },
  },
];
