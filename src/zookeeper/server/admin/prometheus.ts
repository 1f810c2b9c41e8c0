import { Summary } from '../../../base/summary.ts';
import { counter, gauge, type MetricFamily, summary } from '../../../metrics/families.ts';
import type { Observed } from '../../../metrics/routes.ts';
import { type Metric, type Monitored, metricsOf } from './monitor.ts';

/**
 * What Apache counts in parts that this server has not: a cache of responses, a cleaner of watchers, masters of observers,
 * queues between threads. Nothing of it ever happens here, and dashboards are told so, as by a server of Apache's that
 * has such a part switched off.
 */
const NEVER_COUNTED = [
  'add_dead_watcher_stall_time',
  'dead_watchers_cleared',
  'dead_watchers_queued',
  'quit_leading_due_to_disloyal_voter',
  'response_packet_cache_hits',
  'response_packet_cache_misses',
  'response_packet_get_children_cache_hits',
  'response_packet_get_children_cache_misses',
];
const NEVER_OBSERVED = [
  'commit_commit_proc_req_queued',
  'concurrent_request_processing_in_commit_processor',
  'dead_watchers_cleaner_latency',
  'local_write_committed_time_ms',
  'om_commit_process_time_ms',
  'om_proposal_process_time_ms',
  'prep_processor_queue_size',
  'read_commit_proc_issued',
  'reads_issued_from_session_queue',
  'server_write_committed_time_ms',
  'time_waiting_empty_pool_in_commit_processor_read_ms',
  'write_batch_time_in_commit_processor',
  'write_commit_proc_issued',
];

/** A server for the routes `/metrics` and `/ready`. */
export function observedServer(monitored: Monitored): Observed {
  const source = { metrics: () => families([...metricsOf(monitored), ...ofAbsentParts(monitored)]) };
  return {
    sources: () => [source],
    whyNotReady() {
      const mode = monitored.core.role?.mode;
      if (mode === 'read-only') return 'ZooKeeper has no quorum and serves reads alone';
      if (mode !== undefined) return undefined;
      return monitored.core.isMember ? 'ZooKeeper has no leader' : 'ZooKeeper has stopped serving';
    },
  };
}

function ofAbsentParts({ core }: Monitored): Metric[] {
  const never = new Summary();
  return [
    ...NEVER_COUNTED.map((name): Metric => ({ kind: 'counter', name, value: 0 })),
    ...NEVER_OBSERVED.map((name): Metric => ({ kind: 'summary', name, summary: never })),
    // Apache's leader has one for each learner, and legends name it. Here these are the servers that have acknowledged.
    ...Array.from(
      core.stats.zab.ackMs.entries(),
      ([key]): Metric => ({ kind: 'summary', name: 'learner_handler_qp_size', key, summary: never }),
    ),
  ];
}

/** As Apache's PrometheusMetricsProvider has them: names carry no prefix, and are their own help. */
function* families(metrics: readonly Metric[]): Iterable<MetricFamily> {
  for (const metric of metrics) {
    if (metric.kind === 'text') continue;
    const { name, key } = metric;
    const labels = key === undefined ? undefined : { key };
    if (metric.kind === 'summary') {
      const fractions = metric.summary.isDetailed ? [0.5, 0.9, 0.99] : [0.5];
      yield summary(name, name, [{ summary: metric.summary, labels }], fractions);
    } else yield (metric.kind === 'gauge' ? gauge : counter)(name, name, [{ value: metric.value, labels }]);
  }
}
