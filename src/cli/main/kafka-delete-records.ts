import {
  type DeleteRecordsOptions,
  kafkaDeleteRecordsOptions as specs,
} from '../options/kafka-delete-records.ts';
import { introduction } from '../tool/introductions.ts';
import { messageAndTrace, parseToolArgs, requireOptions, runTool } from '../tool/tool.ts';

const PURPOSE = introduction('kafka-delete-records');

/** `kafka-delete-records.sh`: deletes records before the offsets listed in a JSON file. */
export const finished = runTool(async (args) => {
  const options: DeleteRecordsOptions = parseToolArgs(specs, PURPOSE, args);
  requireOptions(specs, options, ['bootstrap-server', 'offset-json-file']);
  const { deleteRecords } = await import('../kafka/delete-records.ts');
  await deleteRecords(options);
  return 0;
}, messageAndTrace);
