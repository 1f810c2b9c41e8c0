/** Settings and limits under which the servers' state expires in seconds, and their caches fill early in a run. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Long enough for a producer's next request on a busy machine. */
export const EXPIRY_MS = 15_000;
const CHECK_INTERVAL_MS = '5000';

export const BROKER_SETTINGS = {
  'zookeeper.session.timeout.ms': '40000',
  'offsets.commit.timeout.ms': '60000',
  // Hundreds of clients connect at once.
  'socket.listen.backlog.size': '1024',
  'auto.create.topics.enable': 'false',
  'auto.leader.rebalance.enable': 'false',
  'group.initial.rebalance.delay.ms': '0',
  'offsets.topic.num.partitions': '3',
  'transaction.state.log.num.partitions': '3',
  'max.incremental.fetch.session.cache.slots': '50',
  'log.initial.task.delay.ms': '0',
  'log.roll.ms': '30000',
  'log.retention.ms': '60000',
  'log.retention.check.interval.ms': CHECK_INTERVAL_MS,
  'log.segment.delete.delay.ms': CHECK_INTERVAL_MS,
  'log.cleaner.backoff.ms': CHECK_INTERVAL_MS,
  'log.cleaner.delete.retention.ms': `${EXPIRY_MS}`,
  'log.cleaner.min.cleanable.ratio': '0.1',
  'offsets.retention.check.interval.ms': CHECK_INTERVAL_MS,
  'producer.id.expiration.ms': `${EXPIRY_MS}`,
  'producer.id.expiration.check.interval.ms': CHECK_INTERVAL_MS,
  'transactional.id.expiration.ms': `${EXPIRY_MS}`,
  'transaction.remove.expired.transaction.cleanup.interval.ms': CHECK_INTERVAL_MS,
};

export const ZOOKEEPER_SETTINGS = {
  tickTime: '2000',
  initLimit: '30',
  syncLimit: '15',
  forceSync: 'no',
  snapCount: '5000',
  preAllocSize: '1024',
};

/** The limits that have no setting, as the bundles spell them, and their replacements. */
const LIMITS: readonly (readonly [string, string])[] = [
  // src/events/history.ts
  ['\ttopics: 1e3,', 'topics: 100,'],
  ['\tpartitions: 2e4,', 'partitions: 100,'],
  ['\tgroups: 1e4\n', 'groups: 100\n'],
  // src/kafka/config/part-options.ts
  ['HOT_TAIL_BYTES = 8388608;', 'HOT_TAIL_BYTES = 32768;'],
  // src/kafka/server/coordinators/common/topic-deletions.ts
  ['MAX_TOPICS = 1e4;', 'MAX_TOPICS = 100;'],
  // src/kafka/server/handlers/handlers.ts
  ['FETCH_SESSION_EVICTION_MS = 12e4;', 'FETCH_SESSION_EVICTION_MS = 2000;'],
  // src/kafka/zk/change-follower.ts
  ['NOTIFICATION_TTL_MS = 9e5;', `NOTIFICATION_TTL_MS = ${EXPIRY_MS};`],
  ['PURGE_INTERVAL_MS = 6e4;', `PURGE_INTERVAL_MS = ${CHECK_INTERVAL_MS};`],
  // src/wire/kafka/topic-partition.ts
  ['MAX_KEYS = 65536;', 'MAX_KEYS = 64;'],
  // src/zookeeper/tree/packed/children.ts
  ['const INDEXES = 256;', 'const INDEXES = 4;'],
];

/** Copies the commands of the built checkout `root` to `directory`, and lowers the limits in the copy. */
export function copyWithSmallLimits(root: string, directory: string): void {
  for (const name of ['package.json', 'bin', 'dist/bundle'])
    cpSync(join(root, name), join(directory, name), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  const bundles = join(directory, 'dist/bundle');
  const files = readdirSync(bundles)
    .filter((name) => name.endsWith('.js'))
    .map((name) => join(bundles, name));
  for (const [limit, replacement] of LIMITS) {
    const [file, ...others] = files.filter((each) => readFileSync(each).includes(limit));
    assert.ok(
      file !== undefined && others.length === 0,
      `exactly one bundle must contain "${limit.trim()}": update test/leak/small-limits.ts`,
    );
    writeFileSync(file, readFileSync(file, 'utf8').replace(limit, replacement));
  }
}
