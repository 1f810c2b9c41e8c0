import type { SimRandom } from '../../../src/env/sim/sim-random.ts';
import { JOURNAL_LIMITS, type JournalLimits } from '../../../src/kafka/log/journal/journal.ts';

/** In most runs, the journal's files are reused and replaced many times, and some appends are too large for them. */
export function drawJournalLimits(random: SimRandom): JournalLimits {
  return {
    fileBytes: random.chance(0.25) ? JOURNAL_LIMITS.fileBytes : 8192 << random.below(5),
    fileAgeMs: random.chance(0.5) ? JOURNAL_LIMITS.fileAgeMs : 300 + random.below(5000),
  };
}
