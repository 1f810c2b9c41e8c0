import { kafkaConsumerPerfTestOptions as specs } from '../options/kafka-consumer-perf-test.ts';
import { introduction } from '../tool/introductions.ts';
import { messageAndTrace, parseOrExitWithUsage, requireOptions, runTool } from '../tool/tool.ts';

/** `kafka-consumer-perf-test.sh`: measures consumer throughput. */
export const finished = runTool(async (args) => {
  const options = parseOrExitWithUsage(specs, introduction('kafka-consumer-perf-test'), args);
  if (options.has('threads') || options.has('num-fetch-threads')) {
    console.log('WARNING: --threads and --num-fetch-threads have no effect: remove them');
  }
  requireOptions(specs, options, ['topic', 'messages']);
  const { measureConsumer } = await import('../perf/consumer-performance.ts');
  return measureConsumer(options);
}, messageAndTrace);
