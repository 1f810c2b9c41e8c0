import { defineTable, importFrom, lessIsBetter, moreIsBetter, slowerByMoreThan } from '../table.ts';
import { conditions, type StreamsCell, shapeOf } from './conditions.ts';
import { type Observed, observe } from './observe.ts';
import type { Library } from './topologies.ts';

const MODULES = ['src/streams/index.js', 'src/clients/kafka/common/serde.js'];
const RELEASING = ['window store', 'final windows merged with their input'];
const MAX_UNFORESEEN = 3;

export const streamsTable = defineTable<StreamsCell, Required<Observed>>({
  name: 'streams',
  shows: "each key's sequence of results from the operators that depend on time",
  conditions,
  combinations: 2,
  isEssential: ({ operator, position, partitions, timestamps, guarantee }) =>
    (operator === 'left join' || operator === 'suppress with a time limit') &&
    ['after merge', 'after rekey', 'after two rekeys'].includes(position) &&
    partitions === 'three with an empty one' &&
    timestamps === 'ordered' &&
    guarantee === 'at least once',
  sampleSize: 12,
  peers: ['testStreams'],
  isPossible(cell) {
    const { operator, steps } = shapeOf(cell);
    return operator.changesKeys !== true || !steps.includes('lookup after');
  },
  measures: {
    wrongKeys: lessIsBetter,
    late: lessIsBetter,
    counted: moreIsBetter,
    falselyUnmatched: lessIsBetter,
    delayMs: slowerByMoreThan(250),
  },
  tradeOff({ operator, arrival, timestamps }, measure, { ours, theirs, side }) {
    if (side !== 'release 6' || !RELEASING.includes(operator) || !timestamps.startsWith('unordered'))
      return undefined;
    if (measure !== 'late' && measure !== 'counted') return undefined;
    if (Math.abs(ours[measure] - theirs[measure]) > MAX_UNFORESEEN) return undefined;
    if (arrival === 'live') return 'the input is ordered until the first record that is behind arrives';
    if (timestamps.endsWith('extracted'))
      return 'an extractor shows disorder only at the first record that is behind';
    return undefined;
  },
  async observe(cell, side, seed) {
    const modules = await Promise.all(MODULES.map((path) => importFrom(side, path)));
    const library: Library = Object.assign({}, ...modules);
    return (await observe(cell, library, seed, side.name === 'testStreams')) as Required<Observed>;
  },
});
