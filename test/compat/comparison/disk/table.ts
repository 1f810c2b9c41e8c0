import { defineTable, lessIsBetter, moreIsBetter, slowerByMoreThan } from '../table.ts';
import { CLUSTERS, conditions, type DiskCell, fills } from './conditions.ts';
import { type Observed, observe } from './observe.ts';

export const diskTable = defineTable<DiskCell, Observed>({
  name: 'disk',
  shows: 'disks fill up, and space is freed',
  conditions,
  combinations: 2,
  isEssential: ({ volume, directories, freed }) =>
    volume === '16 MB' && directories === 'one' && freed === 'by deletion',
  sampleSize: 4,
  isPossible: (cell) =>
    (cell.filled !== "by a follower's catch-up" || cell.cluster !== 'one broker with ZooKeeper') &&
    (!cell.filled.startsWith('by another program') || fills(cell)),
  measures: {
    takesAllRecords: moreIsBetter,
    longestWaitMs: (ours = 0, theirs = 0) => slowerByMoreThan(500)(ours, theirs),
    overwrittenRecords: lessIsBetter,
    reads: moreIsBetter,
    commits: moreIsBetter,
    endsTransaction: moreIsBetter,
    writesOtherTopic: moreIsBetter,
    writesNewTopic: moreIsBetter,
    // Only the evidence for a trade-off.
    brokersWithRoom: () => false,
    resumes: moreIsBetter,
    returnsToFullIsr: moreIsBetter,
    exits: lessIsBetter,
    warningWithoutCause: lessIsBetter,
  },
  observe,
  tradeOff(cell, measure, { theirs }) {
    const { ids, limited } = CLUSTERS[cell.cluster];
    const minIsr = Math.min(2, ids.length);
    if (
      (measure === 'writesOtherTopic' && theirs.brokersWithRoom < minIsr) ||
      (measure === 'writesNewTopic' && theirs.brokersWithRoom === 0)
    )
      return 'the other side has written into the bytes of the reserve';
    if (measure === 'takesAllRecords' && limited.length === ids.length && theirs.overwrittenRecords > 0)
      return 'the other side has acknowledged more than a volume holds, and lost records';
    return undefined;
  },
});
