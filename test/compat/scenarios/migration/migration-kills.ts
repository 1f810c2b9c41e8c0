import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { beforeEachSync } from '../../../../tools/peers/sync-hook.ts';
import { filesBelow } from '../../migration/rig.ts';
import { type StartDirectory, withStartDirectory } from '../../migration/start-directory.ts';
import type { Context, Scenario } from '../../scenario.ts';

/** Preloaded into the command. Each step ends with a sync, so the process kills itself at the given one. */
const PRELOADED = `
let remaining = Number(process.env.KILL_AT_SYNC);
${beforeEachSync("() => { if (--remaining === 0) process.kill(process.pid, 'SIGKILL'); }")}`;

/** The checksum of each file in the log directory. The name of a stray directory has a random part. */
function checksums({ data }: StartDirectory): Record<string, string> {
  const files = filesBelow(join(data, 'kafka')).filter((path) => !path.endsWith('.lock'));
  return Object.fromEntries(
    files.map((path) => [
      relative(data, path).replace(/\.\w+-stray/, '-stray'),
      createHash('sha256').update(readFileSync(path)).digest('hex'),
    ]),
  );
}

/** Returns a function that restores the present content of the data directory. */
function save({ rig, data }: StartDirectory, name: string): () => void {
  const copy = rig.workspace.dir(name);
  cpSync(data, copy, { recursive: true });
  return () => {
    rmSync(data, { recursive: true });
    cpSync(copy, data, { recursive: true });
  };
}

/** Returns whether the command was killed; it finishes if it has fewer syncs. */
async function applyUntil(
  { rig }: StartDirectory,
  command: readonly string[],
  sync: number,
): Promise<boolean> {
  const preloaded = rig.workspace.file('kill-at-sync.cjs', PRELOADED);
  const env = { NODE_OPTIONS: `--require ${preloaded}`, KILL_AT_SYNC: `${sync}` };
  try {
    await rig.migrate([...command, '--apply'], { env, timeoutMs: 60_000 });
    return false;
  } catch (error) {
    if (!String(error).includes('ended by SIGKILL')) throw error;
    return true;
  }
}

/**
 * Kills a conversion at each step, and compares the results of `--undo` and of a repeat with those of no run
 * and of a complete run. Returns the number of steps, and leaves the result of a repeat after the middle one.
 */
async function killAtEachStep(
  directory: StartDirectory,
  command: readonly string[],
  out: string,
): Promise<number> {
  const { rig } = directory;
  // ZooKeeper's files change when it is fenced and unfenced, so a dry run checks their content.
  const source = async () => {
    const { outcome, clusterId, counts, findings } = JSON.parse(
      (await rig.migrate([...command, '--json'])).stdout,
    );
    return [checksums(directory), outcome, clusterId, counts, findings];
  };
  const result = () => [checksums(directory), rig.configsIn(out).map((file) => readFileSync(file, 'utf8'))];
  const original = await source();
  const restoreOriginal = save(directory, `before-${command[0]}`);
  await rig.migrate([...command, '--apply']);
  const converted = result();
  let steps = 0;
  for (restoreOriginal(); await applyUntil(directory, command, steps + 1); restoreOriginal()) {
    steps++;
    const restoreKilled = save(directory, `killed-${command[0]}-${steps}`);
    await rig.migrate([...command, '--undo']);
    assert.deepEqual(await source(), original, `--undo after a kill at sync ${steps}`);
    restoreKilled();
    await rig.migrate([...command, '--apply']);
    assert.deepEqual(result(), converted, `a repeat after a kill at sync ${steps}`);
  }
  assert.ok(steps >= 5, `only ${steps} steps`);
  restoreOriginal();
  assert.ok(await applyUntil(directory, command, Math.ceil(steps / 2)));
  await rig.migrate([...command, '--apply']);
  return steps;
}

async function killBothConversions({ say }: Context, directory: StartDirectory): Promise<string> {
  const { rig, workload, data, port, client, kraft, back, toKraft, fromKraft } = directory;
  const continues = async (): Promise<void> => {
    await workload.settled();
    await rig.verify(client);
    await workload.round();
    await rig.record(client);
    await rig.stop();
  };
  await rig.record(client);
  await rig.stop();
  const there = await killAtEachStep(directory, toKraft, kraft);
  say(`to-kraft was killed at ${there} steps`);
  const restoreConverted = save(directory, 'converted');
  await rig.migrate([...toKraft, '--undo']);
  await rig.start(data, port);
  await workload.settled();
  await rig.verify(client);
  await rig.stop();
  restoreConverted();
  await rig.startApache(kraft);
  await continues();
  const returning = await killAtEachStep(directory, fromKraft, back);
  await rig.start(data, port);
  await continues();
  return `to-kraft killed at ${there} steps and from-kraft at ${returning}, each undone and repeated without a difference`;
}

export const migrationKillsScenario: Scenario = {
  name: 'migrate: kills',
  shows: '`kill -9` at each step of `--apply`, followed by a repeat or by `--undo`, loses nothing',
  fullOnly: true,
  plan: { minutes: 3 },
  run: (context) => withStartDirectory(context, (directory) => killBothConversions(context, directory)),
};
