import { namesOf } from '../table.ts';
import type { Backup, DataDirectory } from './data-directory.ts';
import { IDS } from './hosts.ts';

/** The servers that run before the operation and after it. Those after it form an ensemble if there are several. */
export const SERVERS = {
  standalone: { before: [1], wereMembers: false, after: [1] },
  'three members': { before: IDS, wereMembers: true, after: IDS },
  'one grown to three': { before: [1], wereMembers: false, after: IDS },
  'three standalone joined': { before: IDS, wereMembers: false, after: IDS },
};

export interface History {
  /** The files of server 1 before its last znode was created. */
  readonly backup: Backup;
  /** The files of server 1 at the time of the operation. */
  readonly current: Backup;
  readonly lastStartMs: number;
}

interface Operation {
  /** The servers whose files change. */
  readonly on: readonly number[];
  /** How often the servers have been started before. */
  readonly runs: number;
  apply(directory: DataDirectory, history: History): void;
}

type Action = Omit<Operation, 'on'>;

const empty: Action = { runs: 1, apply: (directory) => directory.empty() };
const restore: Action = { runs: 1, apply: (directory, { backup }) => directory.restore(backup) };
const clone: Action = { runs: 1, apply: (directory, { current }) => directory.restore(current) };

export const OPERATIONS = {
  unchanged: { ...empty, on: [] },
  'emptied on one': { ...empty, on: [1] },
  'emptied on two': { ...empty, on: [2, 3] },
  'restored on one': { ...restore, on: [1] },
  'restored on two': { ...restore, on: [2, 3] },
  'restored on all': { ...restore, on: IDS },
  'cloned to one': { ...clone, on: [2] },
  'cloned to two': { ...clone, on: [2, 3] },
  'cleaned by count': { on: IDS, runs: 4, apply: (directory) => directory.keepNewest(3) },
  'cleaned by age': {
    on: IDS,
    runs: 2,
    apply: (directory, { lastStartMs }) => directory.removeOlderThan(lastStartMs),
  },
} satisfies Record<string, Operation>;

export const conditions = {
  servers: namesOf(SERVERS),
  files: namesOf(OPERATIONS),
  /** With `stopping`, the servers are stopped right after the operation. */
  while: ['stopped', 'running', 'stopping'],
  /** The first two servers can elect a leader before the third starts. */
  order: ['1 2 3', '1 3 2', '2 1 3', '2 3 1', '3 1 2', '3 2 1'],
} as const;

export type ZooKeeperCell = { [Name in keyof typeof conditions]: (typeof conditions)[Name][number] };
