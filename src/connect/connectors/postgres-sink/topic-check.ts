import type { ConfigProblem, Settings } from '../../core/config.ts';
import { DataError } from '../../core/errors.ts';
import { tableOf } from './changes.ts';
import type { Options } from './config.ts';

/** Whether a transform may give records another topic. */
function mayRoute(settings: Settings): boolean {
  return Object.entries(settings).some(
    ([key, value]) =>
      /^transforms\..+\.route\.by\.field$/.test(key) ||
      (/^transforms\..+\.type$/.test(key) && !/ExtractNewRecordState\s*$/.test(value)),
  );
}

/** Returns a problem if none of the listed topics has a valid table name, so that every record would fail. */
export function topicProblems(options: Options, settings: Settings): ConfigProblem[] {
  if (mayRoute(settings) || /\$\{source\./.test(options.tableFormat)) return [];
  const problems: ConfigProblem[] = [];
  for (const topic of settings['topics']?.match(/[^,\s]+/g) ?? []) {
    try {
      tableOf(topic, undefined, options);
      return [];
    } catch (error) {
      if (!(error instanceof DataError)) throw error;
      problems.push({ key: 'topics', message: error.message });
    }
  }
  return problems.slice(0, 1);
}
