import {
  type ConsoleShareConsumerOptions,
  kafkaConsoleShareConsumerOptions as specs,
} from '../options/kafka-console-share-consumer.ts';
import { introduction } from '../tool/introductions.ts';
import { parseOrExitWithUsage, requireOptions, runTool, uncaught, usageExit } from '../tool/tool.ts';

const PURPOSE = introduction('kafka-console-share-consumer');

/** `ConsoleShareConsumerOptions` of 4.3. */
function check(options: ConsoleShareConsumerOptions): void {
  if (!options.has('topic')) throw usageExit(specs, '--topic is a required argument');
  requireOptions(specs, options, ['bootstrap-server']);
  if (options.has('reject') && options.has('release')) {
    throw usageExit(specs, '--reject conflicts with --release: remove one of them.');
  }
  for (const [old, now] of [
    ['consumer-property', 'command-property'],
    ['consumer-config', 'command-config'],
    ['property', 'formatter-property'],
  ] as const) {
    if (!options.has(old)) continue;
    if (options.has(now)) {
      throw usageExit(specs, `--${old} is the deprecated name of --${now}: remove it.`);
    }
    console.log(`Option --${old} is deprecated. Use --${now} instead.`);
  }
}

/** `kafka-console-share-consumer.sh`: prints records to standard output as a member of a share group. */
export const finished = runTool(async (args) => {
  const options = parseOrExitWithUsage(specs, PURPOSE, args);
  check(options);
  const { runConsoleShareConsumer } = await import('../console/console-share-consumer.ts');
  return runConsoleShareConsumer(options, (message) => usageExit(specs, message));
}, uncaught);
