import { logLine } from '../common/log-line.ts';
import {
  type ReplicaVerificationOptions,
  kafkaReplicaVerificationOptions as specs,
} from '../options/kafka-replica-verification.ts';
import { requireHostPorts } from '../tool/host-ports.ts';
import { introduction } from '../tool/introductions.ts';
import { forbidBeside, messageAndTrace, parseToolArgs, requireOptions, runTool } from '../tool/tool.ts';

const PURPOSE = introduction('kafka-replica-verification');
const LOGGER = 'org.apache.kafka.tools.ReplicaVerificationTool';

/** `kafka-replica-verification.sh`: compares the replicas of partitions until it is stopped. */
export const finished = runTool(async (args) => {
  logLine('WARN', 'Apache Kafka has deprecated this command.', LOGGER);
  const options: ReplicaVerificationOptions = parseToolArgs(specs, PURPOSE, args);
  requireOptions(specs, options, ['broker-list']);
  forbidBeside(specs, options, 'topics-include', ['topic-white-list']);
  const bootstrapServers = options.required('broker-list');
  requireHostPorts(specs, bootstrapServers);
  const { runVerification } = await import('../kafka/verify-replicas.ts');
  return runVerification(options, bootstrapServers);
}, messageAndTrace);
