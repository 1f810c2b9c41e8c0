import { defineTable, lessIsBetter, slowerByMoreThan } from '../table.ts';
import { conditions, type FilesCell, ON_TIGHT_DISK } from './conditions.ts';
import { type Observed, observe } from './observe.ts';

const BLOCK_BYTES = 4096;
const LOSSES_OF_OLDER_SEGMENTS: readonly FilesCell['removed'][] = [
  'old segments',
  ON_TIGHT_DISK,
  'a middle segment',
  'files above an age',
  'files above an age, of an idle partition',
];

export const filesTable = defineTable<FilesCell, Observed>({
  name: 'files',
  shows: 'files disappear from a log directory',
  conditions,
  combinations: 3,
  isEssential: ({ topic, replicas }) => topic === 'ordinary' && replicas === 'three',
  sampleSize: 25,
  isPossible: ({ broker, topic, replicas }) =>
    (broker !== 'killed just after retention' || topic === 'ordinary') &&
    (broker !== 'stopped last of all' || replicas !== 'one'),
  measures: {
    unreadable: lessIsBetter,
    unreadableOnOthers: lessIsBetter,
    missingOnVictim: lessIsBetter,
    diskUsedBytes: (bytes, other) => bytes > 1.1 * other + BLOCK_BYTES,
    otherReplicasOutOfSync: lessIsBetter,
    failedWrites: lessIsBetter,
    exits: lessIsBetter,
    lossWithoutWarning: lessIsBetter,
    warningWithoutLoss: lessIsBetter,
    longestWaitMs: slowerByMoreThan(1000),
  },
  observe,
  tradeOff({ removed, broker, replicas }, measure, { ours, theirs, side }) {
    const staysIncomplete = measure === 'missingOnVictim' && LOSSES_OF_OLDER_SEGMENTS.includes(removed);
    if (side === 'release 7' && staysIncomplete && replicas !== 'one' && ours.unreadable <= theirs.unreadable)
      return 'release 7 fetches a replica that lacks older segments again, which can fill the disk';
    const isActiveFile = removed === 'the active segment' || removed === "the partition's folder";
    const losesAllCopies = replicas !== 'three';
    const isUnderRunningBroker = broker === 'running' || replicas === 'three that all lose files';
    const isCostOfExit =
      measure === 'exits' ||
      measure === 'longestWaitMs' ||
      (losesAllCopies && measure !== 'lossWithoutWarning');
    if (side === 'release 5' && isActiveFile && isUnderRunningBroker && ours.exits > 0 && isCostOfExit)
      return 'release 5 acknowledges records that it writes to deleted files';
    return undefined;
  },
});
