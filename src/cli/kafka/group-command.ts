import type { Admin } from '../../clients/kafka/admin/admin.ts';
import type { ConsumerGroupDescription, GroupListing } from '../../clients/kafka/admin/group-description.ts';
import type { CommittedOffset } from '../../clients/kafka/admin/group-offsets.ts';
import type { ItemResults } from '../../clients/kafka/admin/item-results.ts';
import { isKafkaError, KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Timers } from '../../env/timers.ts';
import { executionException, illegalArgument, JavaError, runtimeException } from '../java/java-error.ts';
import { hashOrder, partitionHash, stringHashOrder } from '../java/java-hash-order.ts';
import { asJavaError } from '../java/kafka-failure.ts';
import type { OptionSpecs } from '../jopt/option-spec.ts';
import type { ConsumerGroupsOptions } from '../options/kafka-consumer-groups.ts';
import { usageExit } from '../tool/tool.ts';

/** The client of a command, and how long its calls may take. */
export interface TimedAdmin {
  readonly admin: Admin;
  /** `--timeout`. */
  readonly timeoutMs: number;
}

/** One call of kafka-consumer-groups. */
export interface GroupCommand extends TimedAdmin {
  readonly options: ConsumerGroupsOptions;
  readonly timers: Timers;
}

/** What a command about groups of a kind has failed with: printed, and no failure of the command. Throws what is no such error. */
export function printFailure(kind: 'consumer' | 'share', specs: OptionSpecs, error: unknown): void {
  const known = asJavaError(error);
  if (!(known instanceof JavaError)) throw error;
  if (known.javaClass === 'java.lang.IllegalArgumentException') throw usageExit(specs, known.message);
  // A file that cannot be read is met where Java cannot say so.
  const isFile = known.javaClass === 'java.nio.file.NoSuchFileException';
  const shown = isFile ? runtimeException(known) : known;
  printError(`Executing ${kind} group command failed due to ${shown.message}`);
  console.error(shown.toTrace());
}

/** The values of a list with commas, as their choices are written. */
export function choicesOf(what: string, text: string | undefined, choices: readonly string[]): string[] {
  if (text === undefined || text === '') return [];
  return text.split(',').map((given) => {
    const found = choices.find((choice) => choice.toLowerCase() === given.trim().toLowerCase());
    if (found !== undefined) return found;
    const [name, plural] = what === 'state' ? ['state', 'states'] : ['types', 'types'];
    throw illegalArgument(`Invalid ${name} list '${text}'. Valid ${plural} are: ${choices.join(', ')}`);
  });
}

/** In the order in which Java's admin client lists them. */
export function inListedOrder(groups: readonly GroupListing[]): GroupListing[] {
  const byId = new Map(groups.map((group) => [group.groupId, group]));
  return stringHashOrder([...byId.keys()]).flatMap((id) => byId.get(id) ?? []);
}

/** `printError` of Apache's ConsumerGroupCommand. */
export function printError(message: string): void {
  console.log(`\nError: ${message}`);
}

/** A cell of a table, padded with blanks on its right. */
export function cell(value: string | number | undefined, width: number): string {
  return String(value ?? '-').padEnd(width);
}

/** An error of a call as Java has it: in what its future threw. Errors that are bugs stay what they are. */
export async function inFuture<T>(call: PromiseLike<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    const known = asJavaError(error);
    throw known instanceof JavaError ? executionException(known) : error;
  }
}

/** As {@link inFuture}, from where Java could not throw it on. */
export async function inRuntime<T>(call: PromiseLike<T>): Promise<T> {
  try {
    return await inFuture(call);
  } catch (error) {
    throw error instanceof JavaError ? runtimeException(error) : error;
  }
}

/** Ids of all groups of consumers, in the order in which Apache's tool has them. */
export async function listGroupIds({ admin, timeoutMs }: GroupCommand): Promise<string[]> {
  const groups = await inRuntime(admin.listGroups({ protocolTypes: ['consumer', ''], timeoutMs }));
  return stringHashOrder(groups.map(({ groupId }) => groupId));
}

/** The groups of `--group`, or all with `--all-groups`. */
export async function chosenGroups(command: GroupCommand): Promise<readonly string[]> {
  const { options } = command;
  return options.has('all-groups') ? listGroupIds(command) : [...new Set(options.all('group'))];
}

/** One that is not there is dead: so brokers of 3.9 describe it, where later ones answer with an error. */
export async function describedGroups(
  { admin, timeoutMs }: TimedAdmin,
  groupIds: readonly string[],
): Promise<Map<string, ConsumerGroupDescription>> {
  const described = new Map<string, ConsumerGroupDescription>();
  for (const [groupId, outcome] of await admin.describeConsumerGroups(groupIds, { timeoutMs }).settled()) {
    if (!(outcome instanceof KafkaError)) described.set(groupId, outcome);
    else if (isKafkaError(outcome, 'GROUP_ID_NOT_FOUND')) described.set(groupId, deadGroup(groupId));
    else throw outcome;
  }
  return described;
}

function deadGroup(groupId: string): ConsumerGroupDescription {
  return {
    groupId,
    type: 'Classic',
    isSimple: true,
    state: 'Dead',
    assignor: '',
    coordinator: undefined,
    authorizedOperations: undefined,
    groupEpoch: undefined,
    assignmentEpoch: undefined,
    members: [],
  };
}

/** What a group has committed, in the order of Java's map of it. */
export async function committedOffsets(
  { admin, timeoutMs }: GroupCommand,
  groupId: string,
): Promise<readonly CommittedOffset[]> {
  const results: ItemResults<string, ReadonlyMap<string, CommittedOffset>> = admin.listConsumerGroupOffsets(
    [groupId],
    { timeoutMs },
  );
  const committed = [...((await inRuntime(results)).get(groupId)?.values() ?? [])];
  return hashOrder(committed, partitionHash);
}
