import type { MessageKind } from '../../console/api/lab-simulation.ts';
import type { LessonId } from '../../console/api/lessons.ts';

const WRITE: readonly MessageKind[] = ['write', 'forward', 'proposal', 'ack', 'commit', 'inform', 'reply'];
const WATCH: readonly MessageKind[] = ['write', 'watch'];

/** The messages that each lesson is about. Each takes half a second, so lessons with steady traffic name few or none. */
export const SLOW_MESSAGES: Readonly<Partial<Record<LessonId, readonly MessageKind[]>>> = {
  introduction: ['produce', 'follower-fetch', 'consumer-fetch'],
  election: ['vote'],
  fiveServers: ['vote'],
  write: WRITE,
  zxid: ['vote', 'proposal', 'sync'],
  fiveZxids: ['vote'],
  majority: ['vote', 'proposal', 'ack'],
  master: WATCH,
  lock: WATCH,
  failover: ['follower-fetch'],
  acks: ['produce', 'follower-fetch', 'fetch-position', 'produce-ack'],
  keys: ['produce'],
  queue: ['consumer-fetch'],
};
