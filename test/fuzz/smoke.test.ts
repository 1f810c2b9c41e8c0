import { describe, test } from 'node:test';
import { SeededNumbers } from './fuzz-target.ts';
import { fuzzTargets } from './targets.ts';

const ATTEMPTS = 3000;

describe('fuzz smoke', () => {
  for (const makeTarget of fuzzTargets) {
    const target = makeTarget();
    test(target.name, async () => {
      for (let seed = 0; seed < (target.smokeAttempts ?? ATTEMPTS); seed++) {
        try {
          await target.attempt(new SeededNumbers(seed));
        } catch (error) {
          throw new Error(`seed ${seed}: ${String(error)}`, { cause: error });
        }
      }
    });
  }
});
