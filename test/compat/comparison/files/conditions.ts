import { namesOf } from '../table.ts';
import { OFFSETS, type Site, VICTIM } from './site.ts';

export const DAY_MS = 86_400_000;

export interface Files {
  /** The partition's directory. */
  readonly folder: string;
  /** The paths of all files in the log directory. */
  readonly all: readonly string[];
  /** Those that have not been written for days. */
  readonly old: readonly string[];
  /** The paths of each segment's files, oldest segment first. */
  readonly segments: readonly (readonly string[])[];
}

/** With this loss, the cluster also has a larger topic with six partitions. */
export const ON_TIGHT_DISK = "each partition's oldest segment, on a disk that is 60 % full";

/** At this moment, the brokers have their default settings for flushing. */
export const POWER_FAILURE = 'lost power, with default flushing';

export const LOSSES = {
  nothing: () => [],
  'old segments': ({ segments }) => segments.slice(0, 2).flat(),
  [ON_TIGHT_DISK]: ({ all }) => all.filter((path) => path.includes(`/${'0'.repeat(20)}.`)),
  'a middle segment': ({ segments }) => segments.slice(1, 2).flat(),
  'the active segment': ({ segments }) => segments.slice(-1).flat(),
  indexes: ({ all }) => all.filter((path) => path.endsWith('index')),
  checkpoints: ({ all }) => all.filter((path) => path.endsWith('checkpoint')),
  'files above an age': ({ old }) => old,
  'files above an age, of an idle partition': ({ old }) => old,
  "the partition's folder": ({ folder }) => [folder],
  'the log directory': () => ['/kafka'],
} satisfies Record<string, (files: Files) => readonly string[]>;

export const TOPICS = {
  ordinary: { name: 'orders', policy: 'delete' },
  compacted: { name: 'customers', policy: 'compact' },
  offsets: { name: OFFSETS, policy: 'compact' },
};

/** What happens before the files go. Stopped brokers start again afterwards. */
export const MOMENTS = {
  running: () => undefined,
  stopped: ({ cluster }) => cluster.stop(VICTIM),
  killed: ({ cluster }) => cluster.kill(VICTIM),
  [POWER_FAILURE]({ cluster }) {
    cluster.host(VICTIM).crash();
    cluster.brokers.delete(VICTIM);
  },
  async 'killed just after retention'({ cluster, topic }) {
    const { tree } = cluster.host(VICTIM).disk;
    await cluster.sim.runUntil(() => tree.stat(`/kafka/${topic}-0/${'0'.repeat(20)}.log`) === undefined);
    cluster.kill(VICTIM);
  },
  async 'stopped last of all'({ cluster }) {
    for (const id of [...cluster.brokers.keys()].reverse()) await cluster.stop(id);
  },
} satisfies Record<string, (site: Site) => unknown>;

export const SEQUELS = {
  'a read': [],
  'a write': ['write'],
  'a restart': ['restart'],
  'a preferred election': ['electPreferred'],
  'a write, a restart and a preferred election': ['write', 'restart', 'electPreferred'],
} as const;

export const REPLICAS = {
  one: { ids: [VICTIM], victims: [VICTIM] },
  three: { ids: [VICTIM, 2, 3], victims: [VICTIM] },
  'three that all lose files': { ids: [VICTIM, 2, 3], victims: [VICTIM, 2, 3] },
};

export const conditions = {
  removed: namesOf(LOSSES),
  topic: namesOf(TOPICS),
  broker: namesOf(MOMENTS),
  replicas: namesOf(REPLICAS),
  'followed by': namesOf(SEQUELS),
};

export type FilesCell = { readonly [Name in keyof typeof conditions]: (typeof conditions)[Name][number] };
