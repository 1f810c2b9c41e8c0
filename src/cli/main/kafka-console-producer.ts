import { OptionError } from '../jopt/option-error.ts';
import { kafkaConsoleProducerOptions as specs } from '../options/kafka-console-producer.ts';
import { hasPorts } from '../tool/host-ports.ts';
import { introduction } from '../tool/introductions.ts';
import { type FailureText, parseOrExitWithUsage, requireOptions, runTool, usageExit } from '../tool/tool.ts';

const PURPOSE = introduction('kafka-console-producer');

/** Option errors are printed without the exception class, and all other errors with it. */
const failure: FailureText = (error) => (error instanceof OptionError ? error.message : error.toTrace());

/** `kafka-console-producer.sh`: sends each line of standard input as a record. */
export const finished = runTool(async (args) => {
  const options = parseOrExitWithUsage(specs, PURPOSE, args);
  requireOptions(specs, options, ['topic']);
  const servers = options.text('bootstrap-server') ?? options.required('broker-list');
  if (!hasPorts(servers)) {
    throw usageExit(specs, 'An address has no port: write HOST:PORT, with commas between addresses\n ');
  }
  const { runConsoleProducer } = await import('../console/console-producer.ts');
  return runConsoleProducer(options, servers);
}, failure);
