import { helpOf } from '../argparse/arg-texts.ts';
import { argError, parseArgs } from '../argparse/parse-args.ts';
import { kafkaProducerPerfTestOptions as tool } from '../options/kafka-producer-perf-test.ts';
import { runTool, ToolExit, uncaught } from '../tool/tool.ts';

/** `kafka-producer-perf-test.sh`: measures producer throughput and latency. */
export const finished = runTool(async (args) => {
  if (args.length === 0) throw new ToolExit(0, { stdout: helpOf(tool) });
  const values = parseArgs(tool, args);
  if (!values.has('producer-props') && !values.has('producer.config')) {
    throw argError(tool, 'The producer has no settings. Add --producer-props or --producer.config.');
  }
  const { measureProducer } = await import('../perf/producer-performance.ts');
  return measureProducer(values);
}, uncaught);
