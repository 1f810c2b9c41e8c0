// node examples/simulate/run.mjs commit-before-work mistaken [SEEDS [FIRST-SEED]]
import { readdirSync } from 'node:fs';
import { SimulationFailure, simulate } from 'streamkeeper/testkit';

const names = readdirSync(new URL('.', import.meta.url))
  .map((file) => file.replace('.mjs', ''))
  .filter((name) => name !== 'run');
const [name, form, seeds = 200, firstSeed = 1] = process.argv.slice(2);
if (!names.includes(name) || !['mistaken', 'mended'].includes(form)) {
  console.error(`usage: run.mjs NAME mistaken|mended [SEEDS [FIRST-SEED]]\nnames: ${names.join(', ')}`);
  process.exit(2);
}

const sample = await import(`./${name}.mjs`);
try {
  const report = await simulate({ ...sample[form], seeds: Number(seeds), firstSeed: Number(firstSeed) });
  console.log(JSON.stringify(report));
} catch (error) {
  // That one has been printed.
  if (!(error instanceof SimulationFailure)) throw error;
  process.exitCode = 1;
}
