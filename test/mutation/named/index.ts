import { COORDINATOR_MUTATIONS } from './coordinators.ts';
import { JOURNAL_MUTATIONS } from './journal.ts';
import { MAINTENANCE_MUTATIONS } from './maintenance.ts';
import type { NamedMutation } from './mutation.ts';
import { REPLICATION_MUTATIONS } from './replication.ts';
import { ZOOKEEPER_MUTATIONS } from './zookeeper.ts';

/** Each group of mutations, with the simulated systems that check its rules. */
const GROUPS = [
  {
    mutations: ZOOKEEPER_MUTATIONS,
    systems: ['zookeeper-standalone', 'zookeeper-ensemble', 'zookeeper-reconfig'],
  },
  { mutations: REPLICATION_MUTATIONS, systems: ['kafka-cluster'] },
  { mutations: JOURNAL_MUTATIONS, systems: ['kafka-power-single', 'kafka-power-cluster'] },
  { mutations: COORDINATOR_MUTATIONS, systems: ['kafka-coordinators'] },
  { mutations: MAINTENANCE_MUTATIONS, systems: ['kafka-maintenance'] },
];

export const NAMED_MUTATIONS: readonly NamedMutation[] = GROUPS.flatMap(({ mutations }) => mutations);

export function isCheckedBy(system: string, rule: string): boolean {
  return GROUPS.some(
    ({ mutations, systems }) => systems.includes(system) && mutations.some(({ name }) => name === rule),
  );
}
