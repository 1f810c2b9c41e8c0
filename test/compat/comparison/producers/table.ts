import { defineTable, type Measure } from '../table.ts';
import { conditions, type ProducerCell } from './conditions.ts';
import { type Observed, runCell } from './observe.ts';

/** The number of sends depends on the machine's speed, so only the difference between none and some counts. */
const noneIsBetter: Measure<number> = (value, other) => value > 0 && other === 0;

export const producersTable = defineTable<ProducerCell, Observed>({
  name: 'producers',
  shows: "other vendors' producers write through a leader change and a full disk",
  conditions,
  combinations: 2,
  isEssential: ({ codec, batches, event }) => codec !== 'none' && batches === 'large' && event === 'none',
  sampleSize: 3,
  concurrency: 3,
  measures: {
    failedSends: noneIsBetter,
    // Only explains the failed sends.
    errors: () => false,
    lostRecords: noneIsBetter,
    repeatedRecords: noneIsBetter,
    rebuiltBatches: noneIsBetter,
  },
  observe: async (cell, side) => (await runCell(cell, side)).observed,
});
