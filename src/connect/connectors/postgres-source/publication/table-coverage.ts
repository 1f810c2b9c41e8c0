import { type CaptureConfig, capturesColumn, capturesTable } from '../settings/config.ts';
import {
  lineage,
  type Member,
  memberOf,
  type PublicationState,
  type Relation,
  streamedPublications,
} from './publication-state.ts';

/** What the stream gets of a selected table. */
export interface Coverage {
  readonly table: Relation;
  /** Set if changes arrive under this table's name. */
  readonly membership: string | undefined;
  /** Has the column list and the row filter. */
  readonly member: Member | undefined;
  /** The table or its partitions, as far as only their inserts and truncates arrive. */
  readonly insertsOnly: readonly Relation[];
  /** The table or its partitions, as far as no publication has them. */
  readonly missing: readonly Relation[];
  /** A table that is not selected, and under whose name changes of this one are published. */
  readonly hiddenBy: Relation | undefined;
  readonly isReadable: boolean;
}

export const isInsertsOnly = (membership: string): boolean => membership.endsWith(' inserts');

/** As in pgoutput, the topmost table that any publication has with `publish_via_partition_root` gives the name. */
function routeOf(state: PublicationState, config: CaptureConfig, leaf: Relation) {
  const tables = lineage(state, leaf);
  let level = 0;
  let first: { member: Member; isMain: boolean } | undefined;
  for (const publication of leaf.isLogged ? streamedPublications(state, config) : []) {
    const members = tables.map((table) => memberOf(publication, table));
    const top = members.findLastIndex((member) => member !== undefined);
    const member = members[publication.isViaRoot ? top : 0] ?? members[top];
    if (member === undefined) continue;
    if (publication.isViaRoot) level = Math.max(level, top);
    // Without that option, a partition does not get its table's column list and row filter.
    const applies = publication.isViaRoot || members[0] !== undefined;
    first ??= { member: applies ? member : { oid: member.oid }, isMain: publication === state.main };
  }
  return first && { ...first, name: tables[level] ?? leaf };
}

/** By the oid of each table, the tables that store its rows: itself, or its partitions. */
export function leavesByTable(state: PublicationState): Map<number, Relation[]> {
  const leaves = new Map<number, Relation[]>([...state.relations.keys()].map((oid) => [oid, []]));
  for (const leaf of state.relations.values())
    if (!leaf.isPartitioned) for (const { oid } of lineage(state, leaf)) leaves.get(oid)?.push(leaf);
  return leaves;
}

/** Whether a snapshot can read all rows and the captured columns. */
function isReadable(table: Relation, member: Member | undefined, config: CaptureConfig): boolean {
  const isNeeded = (column: string): boolean =>
    (member?.columns?.includes(column) ?? true) &&
    (capturesColumn(config, table, column) || table.key?.includes(column) === true);
  return !table.hasRowSecurity && table.unreadableColumns !== null && !table.unreadableColumns.some(isNeeded);
}

export function coverageOf(state: PublicationState, config: CaptureConfig): Coverage[] {
  const leaves = leavesByTable(state);
  const selected = new Set([...state.relations.values()].filter((table) => capturesTable(config, table)));
  return [...selected].map((table) => {
    const routes = (leaves.get(table.oid) ?? []).map((leaf) => ({
      leaf,
      route: routeOf(state, config, leaf),
    }));
    const own = routes.flatMap(({ leaf, route }) => (route?.name === table ? { leaf, ...route } : []));
    const insertsOnly = own.filter(({ isMain }) => !isMain).map(({ leaf }) => leaf);
    // A partitioned table is published before it has partitions.
    const empty = routes.length === 0 ? routeOf(state, config, table) : undefined;
    const isViaRoot = state.main?.isViaRoot === true;
    const members = empty?.name === table && isViaRoot ? [empty.member] : own.map(({ member }) => member);
    // A partition that joins has the newest row, and one that is dropped needs no snapshot.
    const member = members.reduce<Member | undefined>((a, b) => (a && a.oid > b.oid ? a : b), undefined);
    const names = routes.flatMap(({ route }) => route?.name ?? []);
    const hidden = names.filter((name) => !selected.has(name));
    return {
      table,
      member,
      membership: member && `${member.oid}${insertsOnly.length > 0 ? ' inserts' : ''}`,
      insertsOnly,
      missing: routes.filter(({ route }) => route === undefined).map(({ leaf }) => leaf),
      // With an exclude list, or if some partitions are selected, the others were omitted on purpose.
      hiddenBy: config.tableIncludeList.length > 0 && hidden.length === names.length ? hidden[0] : undefined,
      isReadable: isReadable(table, member, config),
    };
  });
}
