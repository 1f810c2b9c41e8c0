import { type ShareGroupsOptions, kafkaShareGroupsOptions as specs } from '../options/kafka-share-groups.ts';
import { checkDescribeView, listed } from '../tool/group-options.ts';
import { introduction } from '../tool/introductions.ts';
import { forbidBeside, parseToolArgs, requireOptions, runTool, uncaught, usageExit } from '../tool/tool.ts';

const PURPOSE = introduction('kafka-share-groups');
const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'] as const;
const SCENARIOS = ['to-datetime', 'to-earliest', 'to-latest'] as const;

type Name = keyof typeof specs;

function requireOneOf(options: ShareGroupsOptions, action: Name, names: readonly Name[]): void {
  if (names.some((name) => options.has(name))) return;
  throw usageExit(specs, `--${action} needs one of ${listed(names)}`);
}

function checkDescribe(options: ShareGroupsOptions): void {
  requireOneOf(options, 'describe', ['all-groups', 'group']);
  checkDescribeView(specs, options);
}

function checkDelete(options: ShareGroupsOptions): void {
  if (!options.has('group') && !options.has('all-groups')) {
    throw usageExit(specs, '--delete needs [group] or [all-groups]');
  }
  if (options.has('group') && options.has('all-groups')) {
    throw usageExit(specs, '--group conflicts with --all-groups: remove one of them.');
  }
  if (options.has('topic'))
    throw usageExit(specs, '--delete removes a whole group: for one --topic, use --delete-offsets.');
}

function checkReset(options: ShareGroupsOptions): void {
  if (options.has('dry-run') && options.has('execute')) {
    throw usageExit(specs, '--execute conflicts with --dry-run: remove one of them');
  }
  if (!options.has('dry-run') && !options.has('execute')) {
    throw usageExit(specs, '--reset-offsets needs [execute] or [dry-run]');
  }
  if (!options.has('group')) throw usageExit(specs, '--reset-offsets needs [group]');
  requireOneOf(options, 'reset-offsets', ['all-topics', 'topic']);
  requireOneOf(options, 'reset-offsets', SCENARIOS);
  for (const used of SCENARIOS) {
    const others = SCENARIOS.filter((other) => other !== used);
    forbidBeside(specs, options, used, others);
  }
}

/**
 * `kafka-share-groups.sh`: lists, describes and deletes share groups, and resets and deletes their offsets.
 */
export const finished = runTool(async (args) => {
  const options: ShareGroupsOptions = parseToolArgs(specs, PURPOSE, args);
  requireOptions(specs, options, ['bootstrap-server']);
  if (options.has('describe')) checkDescribe(options);
  if (options.has('delete')) checkDelete(options);
  if (options.has('delete-offsets') && !(options.has('group') && options.has('topic'))) {
    throw usageExit(specs, '--delete-offsets needs [group], [topic]');
  }
  if (options.has('reset-offsets')) checkReset(options);
  forbidBeside(specs, options, 'group', ['all-groups', 'list']);
  forbidBeside(specs, options, 'topic', ['list', 'describe']);
  if (ACTIONS.filter((action) => options.has(action)).length !== 1) {
    throw usageExit(specs, `Choose one action: --${ACTIONS.join(', --')}.`);
  }
  const { runShareGroups } = await import('../kafka/share-groups.ts');
  await runShareGroups(specs, options);
  return 0;
}, uncaught);
