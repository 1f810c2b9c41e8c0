/** The exports of kafkajs 2.2.4, implemented with this package's clients. */
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { connectForeignSocket } from '../../env/node/foreign-socket.ts';
import { environmentVariable, nodeConsole } from '../../env/node/node-console.ts';
import { nodeRandom } from '../../env/node/node-random.ts';
import { cooperativeSticky } from './common/cooperative-assigner.ts';
import { createPartitioners } from './common/partitioners.ts';
import { roundRobin } from './common/round-robin-assigner.ts';
import { CompatKafka } from './kafka.ts';
import { jsonLines } from './logger.ts';
import type { KafkaConfig } from './types/common.ts';
import type { PartitionAssigner } from './types/consumer.ts';
import type { ICustomPartitioner } from './types/producer.ts';

export { CompressionCodecs } from './codecs.ts';
export { AssignerProtocol } from './common/assigner-protocol.ts';
export type * from './types/admin.ts';
export type * from './types/common.ts';
export {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  CompressionTypes,
  ConfigResourceTypes,
  ConfigSource,
  logLevel,
  ResourcePatternTypes,
} from './types/constants.ts';
export type * from './types/consumer.ts';
export * from './types/errors.ts';
export type * from './types/groups.ts';
export type * from './types/logging.ts';
export type * from './types/producer.ts';
export type * from './types/sasl.ts';

/** Creates producers, consumers and admin clients that share one configuration. */
export class Kafka extends CompatKafka {
  /** kafkajs's log level is an enum, which accepts any number. */
  constructor(config: Omit<KafkaConfig, 'logLevel'> & { logLevel?: number });
  constructor(config: KafkaConfig);
  constructor(config: KafkaConfig) {
    super(createNodeEnv({ logLevel: 'silent' }), config, jsonLines(nodeConsole), {
      logLevelName: environmentVariable('KAFKAJS_LOG_LEVEL'),
      connectSocket: connectForeignSocket,
    });
  }
}

export const Partitioners: {
  DefaultPartitioner: ICustomPartitioner;
  LegacyPartitioner: ICustomPartitioner;
  JavaCompatiblePartitioner: ICustomPartitioner;
} = createPartitioners(nodeRandom);

export const PartitionAssigners: {
  roundRobin: PartitionAssigner;
  /**
   * Not in kafkajs. When it is a consumer's only assigner, partitions that do not move keep being processed
   * during a rebalance.
   */
  cooperativeSticky: PartitionAssigner;
} = { roundRobin, cooperativeSticky };
