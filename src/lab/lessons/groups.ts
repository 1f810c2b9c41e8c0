import { SAMPLE_GROUP, SAMPLE_TOPIC } from '../../console/api/lab.ts';
import type { Findings } from '../../console/api/lessons.ts';
import { replay } from '../../events/replay.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import { eventsOf, type Lesson } from './lesson.ts';

const MAX_SHOWN_MEMBERS = 30;

export const groups: Lesson<'groups'> = async (cluster) => {
  await cluster.start();
  const firstMembers = cluster.state().consumers.length;
  return {
    async check() {
      const rebalances = eventsOf(cluster, 'rebalance-completed').filter(
        ({ group }) => group === SAMPLE_GROUP,
      );
      const grown = rebalances.find(({ members }) => members.length > firstMembers);
      if (grown === undefined) return { missing: 'rebalance' };
      const members = membersOf(cluster);
      const isReading = ({ partitions, received }: (typeof members)[number]): boolean =>
        partitions.length > 0 && received !== 0;
      if (!members.some((member) => member.group !== SAMPLE_GROUP && isReading(member)))
        return { missing: 'secondGroup' };
      const known = rebalances.flatMap((rebalance) => rebalance.members);
      const nameOf = (id: string | null): string =>
        known.find(({ memberId }) => memberId === id)?.clientId ?? '–';
      const moved = grown.moved.map(({ topic, partition, from, to }) => ({
        partition: `${topic}-${partition}`,
        from: nameOf(from),
        to: nameOf(to),
      }));
      return {
        findings: { generation: grown.generation, moved, members: members.slice(0, MAX_SHOWN_MEMBERS) },
      };
    },
  };
};

/** The members of all groups that read the sample topic. */
function membersOf(cluster: LabCluster): Findings['groups']['members'] {
  const { consumers } = cluster.state();
  return [...replay(cluster.events()).groups].flatMap(([group, { members }]) => {
    const found = members.map(({ clientId, assignment }) => ({
      group,
      clientId,
      partitions: assignment.find(({ topic }) => topic === SAMPLE_TOPIC)?.partitions ?? [],
      received: consumers.find((each) => each.group === group && each.name === clientId)?.received ?? null,
    }));
    return found.some(({ partitions }) => partitions.length > 0) ? found : [];
  });
}
