import type { SimRandom } from '../../../../../src/env/sim/sim-random.ts';
import { offsetFileName } from '../../../../../src/kafka/log/common/file-names.ts';
import { topicPartitionKey } from '../../../../../src/wire/kafka/topic-partition.ts';
import { LOG_LOSSES, loseLog, removeTree } from '../../../../support/kafka/lose-log.ts';
import { InvariantViolation } from '../../../invariant.ts';
import type { Stage } from './stage.ts';
import type { Trouble } from './troubles.ts';

/** Longer than the high watermark's checkpoint interval, which is the only evidence of deleted segments. */
const CHECKPOINT_MS = 1200;
const RECOVERY_MS = 20_000;

/**
 * One broker loses a log while it or the whole cluster is stopped, and the brokers start in any order. Every
 * committed record is on two brokers, so none may be lost, not even by the operator's unclean election.
 */
const lostDisk: Trouble = {
  name: 'a log that disappears while its broker is stopped',
  shape: { brokers: 3, zooKeepers: 1, durability: 'process crashes', sessionTimeoutMs: 1500, minIsr: 2 },
  topics: { replicationFactor: 3, minIsr: 2 },
  excludesOtherFaults: true,
  async play(stage) {
    const { random, tap } = stage;
    stage.forbidLosses();
    const target = { topic: stage.pick(stage.shape.topics).name, partition: 0 };
    await stage.until(() => stage.committedEnd(target) > 0);
    const order = stage.shuffled([0, 1, 2]);
    // The broker that stops last is the last in-sync replica.
    const victim = random.chance(0.6) ? (order[2] ?? 0) : stage.pick(order);
    const { disk, logDir } = stage.placeOf(victim, target);
    const loss = stage.pick(LOG_LOSSES);
    let restore = (): void => {};
    if (loss === 'a restored backup') {
      await stage.stop(victim);
      restore = disk.remember(logDir);
      await stage.start(victim);
      await stage.until(() => stage.isInSync(victim, target));
    }
    await stage.pause(CHECKPOINT_MS, 2 * CHECKPOINT_MS);
    const stopped = random.chance(0.8) ? order : [victim];
    const isAtOnce = random.chance(0.3);
    for (const broker of stopped) {
      if (isAtOnce) stage.kill(broker);
      else await stage.stop(broker);
      if (!isAtOnce) await stage.pause(0, 2500);
    }
    loseLog(loss, { disk, logDir, name: topicPartitionKey(target), restore });
    for (const broker of stage.shuffled(stopped)) {
      stage.bringUp(broker);
      await stage.pause(0, 3000);
    }
    // The loss must still be known after another restart.
    if (random.chance(0.3)) await stage.stop(victim);
    for (const broker of stopped) await stage.start(broker, RECOVERY_MS);
    await stage.until(() => tap.brokers.size === 3, RECOVERY_MS);
    await electWaiting(stage);
  },
};

/** The interval of the broker's check for deleted files, and time for one round. */
const NOTICED_MS = 5500;
const LOOK_MS = 50;

/** A replica's files are deleted while its broker runs. The broker must stop storing records in them, and none may be lost. */
const deletedLog: Trouble = {
  ...lostDisk,
  name: 'a log that is deleted under its running broker',
  async play(stage) {
    stage.forbidLosses();
    const target = { topic: stage.pick(stage.shape.topics).name, partition: 0 };
    await stage.until(() => stage.committedEnd(target) > 0);
    await stage.pause(CHECKPOINT_MS, 2 * CHECKPOINT_MS);
    const victim = stage.random.chance(0.6) ? stage.stateOf(target).leader : stage.pick([0, 1, 2]);
    const { disk, logDir } = stage.placeOf(victim, target);
    const log = stage.logOf(victim, target);
    const loss = stage.pick(LOG_LOSSES.filter((each) => each !== 'a restored backup'));
    const place = { disk, logDir, name: topicPartitionKey(target), restore: () => {} };
    loseLog(loss, place);
    let endOffset: number | undefined;
    for (let ms = 0; ms < NOTICED_MS + 1500 && log?.isClosed === false; ms += LOOK_MS) {
      // After a roll, the records go to a file that exists.
      const path = log.cleanable.segments.active.path('.log');
      if (ms <= NOTICED_MS || disk.tree.stat(path) !== undefined) endOffset = log.logEndOffset;
      else if (log.logEndOffset !== endOffset)
        throw new InvariantViolation(
          'a deleted log takes no records for long',
          `broker ${victim} has lost ${path}`,
        );
      await stage.pause(LOOK_MS, LOOK_MS);
    }
    // As the broker advises if the log has rolled since: it would keep its later segments, and never fetch the earlier ones.
    if (loss === 'deleted segments') {
      stage.kill(victim);
      loseLog('a deleted partition directory', place);
    }
    await stage.stop(victim);
    await stage.start(victim, RECOVERY_MS);
    await stage.until(() => stage.tap.brokers.size === 3, RECOVERY_MS);
    await electWaiting(stage);
  },
};

/** A stopped broker loses its oldest segment, and the operator follows the remedy. No replica may end without those records. */
const missingSegments: Trouble = {
  ...lostDisk,
  name: 'an old segment that disappears while its broker is stopped',
  async play(stage) {
    stage.forbidLosses();
    const target = { topic: stage.pick(stage.shape.topics).name, partition: 0 };
    const victim = stage.pick([0, 1, 2]);
    await stage.until(
      () => stage.isInSync(victim, target) && (stage.logOf(victim, target)?.segmentCount ?? 0) > 2,
    );
    const { disk, logDir } = stage.placeOf(victim, target);
    if (stage.random.chance(0.5)) stage.kill(victim);
    else await stage.stop(victim);
    await stage.until(() => !stage.isInSync(victim, target));
    removeTree(disk, `${logDir}/${topicPartitionKey(target)}/${offsetFileName(0, '.log')}`);
    await stage.start(victim, RECOVERY_MS);
    await stage.until(() => stage.isInSync(victim, target), RECOVERY_MS);
    await stage.pause(0, 3000);
    await stage.stop(victim);
    await stage.until(() => !stage.isInSync(victim, target), RECOVERY_MS);
    removeTree(disk, `${logDir}/${topicPartitionKey(target)}`);
    await stage.start(victim, RECOVERY_MS);
    await stage.until(() => stage.isInSync(victim, target), RECOVERY_MS);
    const start = stage.logOf(victim, target)?.logStartOffset ?? 0;
    if (start > 0)
      throw new InvariantViolation(
        'a replica that was fetched again lacks no segment',
        `broker ${victim} starts at offset ${start}`,
      );
  },
};

/** The operator follows the advice in the log. */
async function electWaiting(stage: Stage): Promise<void> {
  for (let round = 0; round < 5; round++) {
    await stage.pause(1000, 3000);
    if ([...stage.tap.states.values()].every(({ leader }) => leader >= 0)) return;
    await stage.admin.electUnclean();
  }
}

/** For runs that have no other scenario. */
export function drawLostDisk(random: SimRandom): Trouble | undefined {
  return random.chance(0.25) ? lostDisk : undefined;
}

/** For runs that have no other scenario. */
export function drawDeletedLog(random: SimRandom): Trouble | undefined {
  if (!random.chance(0.3)) return undefined;
  return random.chance(0.5) ? deletedLog : missingSegments;
}
