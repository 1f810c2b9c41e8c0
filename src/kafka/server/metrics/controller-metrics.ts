import { counter, gauge, type MetricFamily } from '../../../metrics/families.ts';
import type { Controller } from '../../controller/controller.ts';
import type { ControllerContext, PartitionContext } from '../../controller/controller-context.ts';
import { countOf, histogram } from './series.ts';

const isOffline = ({ topic, phase }: PartitionContext) => topic.deletion === 'none' && phase === 'offline';

/**
 * Whether the partition is not led by its preferred replica. A preferred replica that a reassignment is adding
 * counts only once it is in the ISR (`ControllerContext.hasPreferredLeader`, 3.9).
 */
function isImbalanced({ topic, leadership, assignment }: PartitionContext): boolean {
  const [first] = assignment.replicas;
  if (topic.deletion !== 'none' || leadership === null || first === undefined) return false;
  return assignment.addingReplicas.includes(first)
    ? leadership.isr.includes(first)
    : leadership.leader !== first;
}

const GAUGES: readonly (readonly [
  name: string,
  help: string,
  read: (context: ControllerContext) => number,
])[] = [
  ['activecontrollercount', 'Whether this broker is the controller.', () => 1],
  ['activebrokercount', 'Brokers that are registered.', ({ brokers }) => brokers.size],
  ['globaltopiccount', 'Topics of the cluster.', ({ topics }) => topics.size],
  [
    'globalpartitioncount',
    'Partitions of the cluster.',
    ({ topics }) => [...topics.values()].reduce((sum, { partitions }) => sum + partitions.size, 0),
  ],
  ['offlinepartitionscount', 'Partitions without a leader.', (all) => countOf(all.partitions(), isOffline)],
  [
    'preferredreplicaimbalancecount',
    'Partitions not led by their preferred replica.',
    (all) => countOf(all.partitions(), isImbalanced),
  ],
  [
    'topicstodeletecount',
    'Topics that are being deleted.',
    ({ topics }) => countOf(topics.values(), ({ deletion }) => deletion !== 'none'),
  ],
];

/** As in Apache, the gauges are 0 on all brokers but the controller, so that sums are right. */
export function* controllerMetrics({ context, counts, queuedEvents }: Controller): Iterable<MetricFamily> {
  for (const [name, help, read] of GAUGES) {
    yield gauge(`kafka_controller_kafkacontroller_${name}`, help, context === undefined ? 0 : read(context));
  }
  yield gauge(
    'kafka_controller_controllereventmanager_eventqueuesize',
    'Events in the controller queue.',
    queuedEvents,
  );
  yield counter(
    'kafka_controller_controllerstats_uncleanleaderelections_total',
    'Leaders that were elected from outside the ISR.',
    counts.uncleanElections,
  );
  yield counter(
    'streamkeeper_controller_elections_without_all_replicas_total',
    'Leaders that may lack records and were elected before all replicas had reported their logs.',
    counts.electionsWithoutAllReplicas,
  );
  yield* histogram(
    'kafka_controller_controllerstats_leaderelectionrateandtimems',
    'Milliseconds that the controller takes to handle brokers joining or leaving.',
    [{ summary: counts.electionMs }],
  );
}
