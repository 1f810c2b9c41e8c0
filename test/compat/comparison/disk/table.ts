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
    reads: moreIsBetter,
    commits: moreIsBetter,
    endsTransaction: moreIsBetter,
    writesOtherTopic: moreIsBetter,
    resumes: moreIsBetter,
    returnsToFullIsr: moreIsBetter,
    exits: lessIsBetter,
    warningWithoutCause: lessIsBetter,
  },
  observe,
  tradeOff(cell, measure) {
    const { ids, limited } = CLUSTERS[cell.cluster];
    const withRoom = ids.length - limited.length;
    if (!fills(cell) || withRoom >= 2) return undefined;
    if (measure === 'writesOtherTopic' && cell.directories !== 'two on separate volumes')
      return 'the write needs a full volume, and so the bytes of its reserve';
    if (measure === 'takesAllRecords' && withRoom === 0 && cell.filled === 'at full speed with acks=1')
      return 'more than a volume holds is acknowledged only if failovers lose records';
    return undefined;
  },
});
