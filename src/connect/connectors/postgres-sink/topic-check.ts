import type { ConfigProblem, Settings } from '../../core/config.ts';
import { DataError } from '../../core/errors.ts';
import { wholeMatch } from '../../core/patterns.ts';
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

export function isSubscribed(topic: string, settings: Settings): boolean {
  const pattern = settings['topics.regex']?.trim();
  if (pattern) return wholeMatch('topics.regex', pattern).test(topic);
  return settings['topics']?.match(/[^,\s]+/g)?.includes(topic) ?? false;
}

/** The table of each listed topic, or undefined if only the records can tell. */
export function listedTables(options: Options, settings: Settings): string[] | undefined {
  const topics = settings['topics']?.match(/[^,\s]+/g);
  if (!topics || mayRoute(settings)) return undefined;
  try {
    return [...new Set(topics)].map((topic) => {
      const [table, schema] = topic.split('.').reverse();
      return tableOf(topic, { schema, table }, options);
    });
  } catch (error) {
    if (error instanceof DataError) return undefined;
    throw error;
  }
}

export function sharedTableProblems(tables: readonly string[] = []): ConfigProblem[] {
  const shared = tables.find((table, at) => tables.indexOf(table) < at);
  if (shared === undefined) return [];
  const message = `with replica.mode, each topic needs its own table, but several have ${shared}: change table.name.format`;
  return [{ key: 'topics', message }];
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
