import { TERSE_EXCEPTION } from '../java/java-error.ts';
import { type LogDirsOptions, kafkaLogDirsOptions as specs } from '../options/kafka-log-dirs.ts';
import { introduction } from '../tool/introductions.ts';
import { messageAndTrace, messageOnly, parseToolArgs, requireOptions, runTool } from '../tool/tool.ts';

const PURPOSE = introduction('kafka-log-dirs');

/** `kafka-log-dirs.sh`: prints the brokers' log directory usage as JSON. */
export const finished = runTool(
  async (args) => {
    const options: LogDirsOptions = parseToolArgs(specs, PURPOSE, args);
    requireOptions(specs, options, ['bootstrap-server', 'describe']);
    const { describeLogDirs } = await import('../kafka/log-dirs.ts');
    await describeLogDirs(options);
    return 0;
  },
  (error) => (error.javaClass === TERSE_EXCEPTION ? messageOnly(error) : messageAndTrace(error)),
);
