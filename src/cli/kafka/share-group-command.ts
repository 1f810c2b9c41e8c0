import type { GroupListing } from '../../clients/kafka/admin/group-description.ts';
import type { ShareGroupOffset } from '../../clients/kafka/admin/share-group-offsets.ts';
import type { ShareGroupsOptions } from '../options/kafka-share-groups.ts';
import { inListedOrder, inRuntime, type TimedAdmin } from './group-command.ts';

/** One invocation of kafka-share-groups. */
export interface ShareGroupCommand extends TimedAdmin {
  readonly options: ShareGroupsOptions;
}

/** Lists the share groups, optionally filtered by state. */
export async function listShareGroups(
  { admin, timeoutMs }: TimedAdmin,
  states: readonly string[] = [],
): Promise<GroupListing[]> {
  return inListedOrder(await inRuntime(admin.listGroups({ types: ['Share'], states, timeoutMs })));
}

/** Returns a share group's start offset for each of its partitions. */
export async function startOffsets(
  { admin, timeoutMs }: TimedAdmin,
  groupId: string,
): Promise<ShareGroupOffset[]> {
  const found = await inRuntime(admin.listShareGroupOffsets([groupId], { includeUnread: true, timeoutMs }));
  return [...(found.get(groupId)?.values() ?? [])];
}

/** Prints a table after an empty line, like Apache's tool. The last column is not padded. */
export function printRows(widths: readonly number[], rows: readonly (readonly (string | number)[])[]): void {
  const lines = rows.map((row) => row.map((value, at) => String(value).padEnd(widths[at] ?? 0)).join(' '));
  console.log(`\n${lines.join('\n')}`);
}

/** The width of a column of names. */
export function widest(names: readonly string[]): number {
  return names.reduce((width, name) => Math.max(width, name.length), 15);
}
