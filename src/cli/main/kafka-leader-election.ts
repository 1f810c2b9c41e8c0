import { JavaError } from '../java/java-error.ts';
import {
  type LeaderElectionOptions,
  kafkaLeaderElectionOptions as specs,
} from '../options/kafka-leader-election.ts';
import { introduction } from '../tool/introductions.ts';
import { messageAndTrace, parseToolArgs, runTool } from '../tool/tool.ts';

const PURPOSE = introduction('kafka-leader-election');

const failed = (message: string) =>
  new JavaError('org.apache.kafka.server.common.AdminCommandFailedException', message);

function check(options: LeaderElectionOptions): void {
  const missing = (['bootstrap-server', 'election-type'] as const).filter((name) => !options.has(name));
  if (missing.length > 0) throw failed(`Missing required option(s): ${missing.join(', ')}`);
  const choices = ['topic', 'all-topic-partitions', 'path-to-json-file'] as const;
  if (choices.filter((name) => options.has(name)).length !== 1) {
    throw failed(`Choose the partitions with exactly one of these options: ${choices.join(', ')}`);
  }
  if (options.has('topic') && !options.has('partition')) {
    throw failed('Missing required option(s): partition');
  }
  if (!options.has('topic') && options.has('partition')) {
    throw failed('--partition needs --topic');
  }
}

/** `kafka-leader-election.sh`: triggers preferred or unclean leader elections. */
export const finished = runTool(async (args) => {
  const options: LeaderElectionOptions = parseToolArgs(specs, PURPOSE, args);
  check(options);
  const { electLeaders } = await import('../kafka/leader-election.ts');
  await electLeaders(options);
  return 0;
}, messageAndTrace);
