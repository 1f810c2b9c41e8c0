import { defineTable, lessIsBetter, slowerByMoreThan } from '../table.ts';
import { conditions, type FilesCell } from './conditions.ts';
import { type Observed, observe } from './observe.ts';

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
    failedWrites: lessIsBetter,
    exits: lessIsBetter,
    lossWithoutWarning: lessIsBetter,
    warningWithoutLoss: lessIsBetter,
    longestWaitMs: slowerByMoreThan(1000),
  },
  observe,
  tradeOff({ removed, broker, replicas }, measure, { ours, side }) {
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
