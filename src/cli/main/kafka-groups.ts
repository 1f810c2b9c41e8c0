import { illegalArgument } from '../java/java-error.ts';
import { kafkaGroupsOptions as specs } from '../options/kafka-groups.ts';
import { introduction } from '../tool/introductions.ts';
import { forbidBeside, messageAndTrace, parseOrExitWithUsage, runTool, usageExit } from '../tool/tool.ts';

const TYPES = ['classic', 'consumer', 'share', 'streams'];

/** `kafka-groups.sh`: lists groups of all kinds. */
export const finished = runTool(async (args) => {
  const options = parseOrExitWithUsage(specs, introduction('kafka-groups'), args);
  if (!options.has('list')) throw usageExit(specs, 'Choose one action: --list.');
  const type = options.text('group-type');
  if (type !== undefined && !TYPES.includes(type.toLowerCase())) {
    throw illegalArgument('Unknown --group-type: write classic, consumer, share or streams.');
  }
  forbidBeside(specs, options, 'consumer', ['group-type', 'protocol', 'share', 'streams']);
  forbidBeside(specs, options, 'share', ['group-type', 'protocol', 'streams']);
  forbidBeside(specs, options, 'streams', ['group-type', 'protocol']);
  const { listAllGroups } = await import('../kafka/groups.ts');
  return listAllGroups(options);
}, messageAndTrace);
