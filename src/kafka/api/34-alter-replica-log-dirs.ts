import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  AlterReplicaLogDirsRequest,
  AlterReplicaLogDirsResponse,
} from '../../wire/kafka/messages/34-alter-replica-log-dirs.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { LogDirMoves } from '../replica/log-dir-moves.ts';
import { type Handler, handler } from './common/handler.ts';

/**
 * AlterReplicaLogDirs: moves replicas between this broker's log directories. Responds once the moves have
 * started.
 */
export function alterReplicaLogDirsHandler({ moves }: { moves: Pick<LogDirMoves, 'move'> }): Handler {
  return handler({
    request: AlterReplicaLogDirsRequest,
    response: AlterReplicaLogDirsResponse,
    versions: [0, 2],
    async handle({ dirs }, context) {
      const isAllowed = mayOnCluster(context, 'ALTER');
      const results = new Map<string, { partitionIndex: number; errorCode: ErrorCode }[]>();
      for (const { path, topics } of dirs) {
        for (const { name, partitions } of topics) {
          const ofTopic = results.get(name) ?? [];
          results.set(name, ofTopic);
          for (const partition of partitions) {
            const errorCode = isAllowed
              ? await moves.move({ topic: name, partition }, path)
              : ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
            ofTopic.push({ partitionIndex: partition, errorCode });
          }
        }
      }
      return {
        throttleTimeMs: 0,
        results: Array.from(results, ([topicName, partitions]) => ({ topicName, partitions })),
      };
    },
  });
}
