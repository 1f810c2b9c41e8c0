/** The plan that the first host writes for brokers on other hosts. */

import { join } from 'node:path';
import type { Disk } from '../../env/disk.ts';
import type { ClusterState } from '../model/cluster-state.ts';
import { blocker, type Finding, note, warning } from '../model/finding.ts';
import { checkedFile, readChecked } from './checked-file.ts';
import { fileStep, type NextStep, type Step } from './journal.ts';
import { MigrationError } from './migration-error.ts';
import type { HostPlan, MigrationRequest } from './request.ts';

export function readHostPlan(disk: Disk, { plan, direction }: MigrationRequest): HostPlan | undefined {
  if (plan === undefined) return undefined;
  const found = readChecked<HostPlan>(disk, plan, 'plan');
  if (found.direction === direction) return found;
  throw new MigrationError(`${plan} is a plan for migrate ${found.direction}: run that command`);
}

/** The brokers of the cluster that this run does not convert. */
export function otherBrokersOf({ plan, nodes }: MigrationRequest, state: ClusterState): number[] {
  return plan === undefined ? state.brokers.filter((id) => !nodes.some((node) => node.id === id)) : [];
}

export function planForOtherHosts(
  disk: Disk,
  { out, start, direction, nodes, plan: givenPlan }: MigrationRequest,
  others: readonly number[],
  plan: HostPlan,
): { findings: Finding[]; steps: Step[]; next: NextStep[] } {
  const path = join(out, 'plan.json');
  const steps = (): Step[] => [fileStep(disk, path, checkedFile('plan', plan))];
  if (others.length === 0) {
    const isOnlyHost = start !== undefined || nodes[0]?.inner !== undefined;
    if (isOnlyHost || givenPlan !== undefined) return { findings: [], steps: [], next: [] };
    // The metadata of a stopped cluster does not list every node.
    const message = 'no other broker has replicas, but other hosts may have nodes without any';
    const remedy = `convert those with the ${path} that --apply writes`;
    return { findings: [note('other hosts', message, remedy)], steps: steps(), next: [] };
  }
  const subject = `${others.length === 1 ? 'broker' : 'brokers'} ${others.join(', ')}`;
  const finding =
    start === undefined
      ? warning(
          subject,
          'no --config was given, so the log directories are not checked or converted',
          `add --config for brokers on this host; on other hosts, use the ${path} that --apply writes`,
        )
      : blocker(
          subject,
          `${start.directory} has no log directory`,
          'restore the directory, or use --config if it is elsewhere',
        );
  const command = [
    'streamkeeper',
    'migrate',
    direction,
    '--config',
    'server.properties',
    '--plan',
    'plan.json',
    '--apply',
  ];
  const purpose = `copy ${path}, which holds secrets, and convert the node before you start any server`;
  return {
    findings: [finding],
    steps: steps(),
    next: others.map((id) => ({ host: `the host of node ${id}`, purpose, command })),
  };
}
