import { kafkaConfigs } from '../commands/kafka-configs.ts';
import { runTool } from '../tool/tool.ts';

export const finished = runTool(kafkaConfigs.main, kafkaConfigs.failure);
