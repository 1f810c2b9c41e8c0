import { randomUuid } from '../../kafka/metadata/uuid.ts';
import { parseArgs } from '../argparse/parse-args.ts';
import { describeFailure } from '../common/failure.ts';
import { kafkaStorageOptions } from '../options/kafka-storage.ts';
import { runTool, uncaught } from '../tool/tool.ts';

/** `kafka-storage.sh`: formats and describes the directories of a one-node KRaft configuration. */
export const finished = runTool(async (args) => {
  const values = parseArgs(kafkaStorageOptions, args);
  const { createNodeEnv } = await import('../../env/node/create-node-env.ts');
  const env = createNodeEnv({ logLevel: 'warn' });
  if (values.verb === 'random-uuid') {
    console.log(randomUuid(env.random));
    return 0;
  }
  const { describeStorage, formatStorage } = await import('../kafka/storage.ts');
  try {
    return await (values.verb === 'info' ? describeStorage(env, values) : formatStorage(env, values));
  } catch (error) {
    console.error(describeFailure(error));
    return 1;
  }
}, uncaught);
