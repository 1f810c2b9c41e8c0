import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  DescribeLogDirsRequest,
  DescribeLogDirsResponse,
} from '../../wire/kafka/messages/35-describe-log-dirs.ts';
import { PartitionMap } from '../../wire/kafka/partition-map.ts';
import type { Infer } from '../../wire/kafka/schema/index.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { LogDirDescription, LogManager } from '../log/log-manager.ts';
import type { UnifiedLog } from '../log/unified-log.ts';
import { type Handler, handler } from './common/handler.ts';

/** Reported when the source log of a future replica is missing or offline. */
const UNKNOWN_LAG = -1;

type Topics = Infer<typeof DescribeLogDirsRequest>['topics'];

/** DescribeLogDirs: returns the replicas in each log directory and the usage of its volume. */
export function describeLogDirsHandler({ logs }: { logs: Pick<LogManager, 'describe' | 'get'> }): Handler {
  const lagOf = (future: UnifiedLog): number => {
    const log = logs.get(future.topicPartition);
    return log === undefined ? UNKNOWN_LAG : log.logEndOffset - future.logEndOffset;
  };
  return handler({
    request: DescribeLogDirsRequest,
    response: DescribeLogDirsResponse,
    // Version 5 reports cordoned directories (KIP-1066), and this broker has none.
    versions: [0, 5],
    kafka4From: 5,
    handle(request, context) {
      if (!mayOnCluster(context, 'DESCRIBE'))
        return { throttleTimeMs: 0, errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, results: [] };
      const wanted = wantedPartitions(request.topics);
      return {
        throttleTimeMs: 0,
        results: logs.describe().map((directory) => describe(directory, wanted, lagOf)),
      };
    },
  });
}

/** Returns a filter, or undefined for all partitions. */
function wantedPartitions(topics: Topics): ((log: UnifiedLog) => boolean) | undefined {
  if (topics === null) return undefined;
  const wanted = new PartitionMap<true>();
  for (const { topic, partitions } of topics)
    for (const partition of partitions) wanted.set({ topic, partition }, true);
  return ({ topicPartition: { topic, partition } }) => wanted.get(topic, partition) === true;
}

function describe(
  directory: LogDirDescription,
  wanted: ((log: UnifiedLog) => boolean) | undefined,
  lagOf: (future: UnifiedLog) => number,
) {
  const { logDir, online, totalBytes, usableBytes, logs, futures } = directory;
  if (!online) return { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, logDir, topics: [] };
  const topics = new Map<
    string,
    { partitionIndex: number; partitionSize: number; offsetLag: number; isFutureKey: boolean }[]
  >();
  const add = (log: UnifiedLog, offsetLag: number, isFutureKey: boolean): void => {
    if (wanted !== undefined && !wanted(log)) return;
    const { topic, partition: partitionIndex } = log.topicPartition;
    const partitions = topics.get(topic) ?? [];
    topics.set(topic, partitions);
    partitions.push({ partitionIndex, partitionSize: log.sizeBytes, offsetLag, isFutureKey });
  };
  // Lag is measured against the high watermark for a current log, and against the source log for a future
  // log.
  for (const log of logs) add(log, Math.max(0, log.highWatermark - log.logEndOffset), false);
  for (const future of futures) add(future, lagOf(future), true);
  return {
    errorCode: ErrorCode.NONE,
    logDir,
    topics: Array.from(topics, ([name, partitions]) => ({ name, partitions })),
    totalBytes,
    usableBytes,
  };
}
