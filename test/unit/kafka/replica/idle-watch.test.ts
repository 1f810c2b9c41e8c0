import { describe } from 'node:test';
import { watchIdle } from '../../../../src/kafka/replica/idle-watch.ts';
import { fake, itEach } from '../../../support/kafka/rule-tables.ts';

interface Case {
  replicaId?: number;
  isr?: number[];
  logStartOffset?: number;
  hasRack?: boolean;
  preferred?: number;
  isRepeated?: boolean;
}

/** The log starts at 2 for consumers and at 1 for followers. Broker 0 follows it. */
function outcomeOf({
  replicaId = -1,
  isr = [0],
  logStartOffset = 2,
  hasRack = false,
  preferred = -1,
  isRepeated = true,
}: Case) {
  const log = { logStartOffset: 2, replicatedStartOffset: 1, highWatermark: 5, logEndOffset: 5 };
  const traffic = { fetches: 0 };
  const followerStates = new Map([[0, { repeatAtLogEnd: () => isRepeated }]]);
  const partition = { logFor: () => log, traffic, leadership: { isr: new Set(isr), followerStates } };
  const watch = watchIdle(
    fake({ lookup: () => partition, preferredReplica: () => preferred }),
    fake({ once() {} }),
    {
      params: fake({ replicaId, client: hasRack ? {} : undefined }),
      request: fake({ fetchOffset: 5 }),
      logStartOffset,
    },
    () => undefined,
  );
  return watch === undefined ? 'active' : { staysIdle: watch.confirm(0), ...traffic };
}

describe('a partition without new records', () => {
  const IDLE = { staysIdle: true, fetches: 1 };
  const READ = { staysIdle: false, fetches: 0 };
  const follower = { replicaId: 0, logStartOffset: 1 };
  itEach(outcomeOf, [
    ['is idle for a consumer, and counts as fetched', { hasRack: true }, IDLE],
    ['stays active if its log start offset has changed since the read', { logStartOffset: 1 }, 'active'],
    ['is read when its consumer should use another replica', { hasRack: true, preferred: 0 }, READ],
    ['stays idle for a consumer that cannot be redirected', { preferred: 0 }, IDLE],
    ['is idle for a follower in the ISR', follower, IDLE],
    ['stays active for a follower outside the ISR', { ...follower, isr: [] }, 'active'],
    ['is read after a different fetch of its follower', { ...follower, isRepeated: false }, READ],
  ]);
});
