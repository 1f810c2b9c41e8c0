import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildRelease, RELEASES } from '../../../tools/peers/earlier-release.ts';
import { Missing, type Toolbox } from '../../../tools/peers/toolbox.ts';
import { cellName } from './cells.ts';
import type { Observer } from './compare-cell.ts';
import type { Cell, Observation, Table } from './table.ts';

export const WORKING_TREE = 'working tree';

type Result = [key: string, observation: Observation | undefined];

/** `given` is a release's number, one of the table's peers, or {@link WORKING_TREE}. */
export async function observerOf(
  table: Table,
  given: string,
  { toolbox, usesCache }: { toolbox: Toolbox; usesCache: boolean },
): Promise<Observer> {
  const release = RELEASES.find((each) => String(each) === given);
  const known = [...RELEASES.map(String), ...(table.peers ?? []), WORKING_TREE];
  if (!known.includes(given))
    throw new Error(`the table "${table.name}" has no side "${given}": choose from ${known.join(', ')}`);
  const name = release === undefined ? given : `release ${release}`;
  const checkout = release === undefined ? toolbox.root : await buildRelease(toolbox, release);
  const peerVersion = table.cachedPeers?.[given];
  const cachedAs = peerVersion === undefined ? release?.toString() : `${given}-${peerVersion}`;
  const file = usesCache && cachedAs !== undefined ? cacheFile(table, cachedAs, toolbox) : undefined;
  const lines = file !== undefined && existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  const cached = lines.slice(0, -1).map((line) => JSON.parse(line) as Result);
  const results = new Map(cached.map(([key, observation]) => [key, Promise.resolve(observation)]));
  const runCell = async (cell: Cell, seed: number, key: string): Promise<Observation | undefined> => {
    const observation = await table.observe(cell, { name, checkout, toolbox }, seed).catch((cause) => {
      throw cause instanceof Missing ? cause : new Error(`${name} cannot run the cell "${key}"`, { cause });
    });
    if (file !== undefined && observation !== undefined)
      appendFileSync(file, `${JSON.stringify([key, observation])}\n`);
    return observation;
  };
  return {
    name,
    observe(cell, run) {
      const seed = peerVersion === undefined ? run : 1;
      const key = `${cellName(cell)}; seed ${seed}`;
      const result = results.get(key) ?? runCell(cell, seed, key);
      results.set(key, result);
      return result;
    },
  };
}

function cacheFile({ name }: Table, side: string, toolbox: Toolbox): string {
  const folder = join(toolbox.sources, 'comparison', name);
  const hash = createHash('sha256').update(process.version);
  for (const file of readdirSync(folder).sort())
    if (file !== 'table.ts') hash.update(readFileSync(join(folder, file)));
  const directory = join(toolbox.cache, 'comparison');
  mkdirSync(directory, { recursive: true });
  return join(directory, `${name}-${side}-${hash.digest('hex').slice(0, 12)}.ndjson`);
}
