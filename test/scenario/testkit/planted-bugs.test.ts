import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import type * as Testkit from '../../../src/testkit/index.ts';
import { builtUrl } from '../../support/built.ts';
import { EXAMPLES, FOUND_WITHIN_SEEDS, PLANTED_BUGS } from '../../support/planted-bugs.ts';
import { sweep } from '../../support/seeds.ts';

type Sample = Record<'mistaken' | 'mended', Testkit.SimulateOptions<unknown>>;

// The bundle that the examples import.
const { simulate }: typeof Testkit = await import(builtUrl('bundle/testkit.js'));

/**
 * The seed at which the search starts, to keep it short. If changes alter the effect of seeds, the search
 * continues from there.
 */
const FIRST_SEEDS: Readonly<Record<string, number>> = {
  'lost-rebalance': 42,
  'transaction-without-rewind': 20,
};

describe('the examples of simulate', () => {
  for (const [name, rule] of sweep(Object.entries(PLANTED_BUGS))) {
    it(`${name} is found, and its fixed version passes with the same seed`, async () => {
      const { mistaken, mended }: Sample = await import(pathToFileURL(join(EXAMPLES, `${name}.mjs`)).href);
      let firstSeed = FIRST_SEEDS[name] ?? 1;
      await assert.rejects(
        simulate({ ...mistaken, firstSeed, seeds: FOUND_WITHIN_SEEDS, settleWithin: '30 s', quiet: true }),
        (failure: Testkit.SimulationFailure) => {
          assert.equal(failure.rule, rule, failure.message);
          firstSeed = failure.seed;
          return true;
        },
      );
      await simulate({ ...mended, firstSeed, seeds: 2 });
    });
  }
});
