import { kafkaShareConsumerPerfTestOptions as specs } from '../options/kafka-share-consumer-perf-test.ts';
import { introduction } from '../tool/introductions.ts';
import {
  forbidBeside,
  messageAndTrace,
  parseOrExitWithUsage,
  requireOptions,
  runTool,
  usageExit,
} from '../tool/tool.ts';

/** `kafka-share-consumer-perf-test.sh`: measures share consumer throughput. */
export const finished = runTool(async (args) => {
  const options = parseOrExitWithUsage(specs, introduction('kafka-share-consumer-perf-test'), args);
  requireOptions(specs, options, ['topic', 'bootstrap-server']);
  if (options.has('messages') === options.has('num-records')) {
    throw usageExit(
      specs,
      'Give the record count once, with --num-records or its deprecated name --messages',
    );
  }
  forbidBeside(specs, options, 'consumer.config', ['command-config']);
  if (options.has('messages')) console.log('Warning: --messages is deprecated. Use --num-records instead.');
  if (options.has('consumer.config')) {
    console.log('Warning: --consumer.config is deprecated. Use --command-config instead.');
  }
  const { measureShareConsumers } = await import('../perf/share-consumer-performance.ts');
  return measureShareConsumers(options);
}, messageAndTrace);
