import type { SeedReport } from './run-seed.ts';

const MAX_RUNS = 150;

/**
 * Leaves out steps of a failed script for as long as the same rule is broken, in chunks that are halved down to single
 * steps (delta debugging). Returns the report of the shortest script that was found.
 */
export async function shrink(
  failed: SeedReport,
  run: (calls: readonly number[]) => Promise<SeedReport | undefined>,
): Promise<SeedReport> {
  let shortest = failed;
  let calls = failed.script?.calls ?? [];
  let runs = 0;
  for (let size = Math.ceil(calls.length / 2); size > 0; ) {
    const lengthBefore = calls.length;
    for (let end = calls.length; end > 0 && runs < MAX_RUNS; end -= size) {
      const fewer = [...calls.slice(0, Math.max(0, end - size)), ...calls.slice(end)];
      const report = await run(fewer);
      runs++;
      if (report === undefined || report.failure?.invariant !== failed.failure?.invariant) continue;
      shortest = report;
      calls = fewer;
    }
    // Single steps are tried again until none can be left out.
    if (size > 1 || calls.length === lengthBefore) size = Math.floor(size / 2);
  }
  return shortest;
}
