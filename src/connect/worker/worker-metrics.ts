import { counter, gauge, type Labels, type MetricFamily, type Sample } from '../../metrics/families.ts';
import type { ProgressValues, RetainedWal } from '../core/progress.ts';
import type { OwnStatus } from './status-log.ts';
import { parseUnitKey } from './units.ts';

const PREFIX = 'streamkeeper_connect';

interface Series {
  readonly labels: Labels;
  readonly values: ProgressValues & Partial<RetainedWal>;
}

/** The metrics of the connectors and tasks that this worker runs. See docs/connect/status.md. */
export function* workerMetrics(isHealthy: boolean, statuses: readonly OwnStatus[]): Iterable<MetricFamily> {
  const connectorStates: Sample[] = [];
  const taskStates: Sample[] = [];
  const tasks: Series[] = [];
  const resources: Series[] = [];
  for (const { key, state, progress } of statuses) {
    const { connector = '', task } = parseUnitKey(key) ?? {};
    const labels: Labels = task === undefined ? { connector } : { connector, task };
    const states = task === undefined ? connectorStates : taskStates;
    states.push({ value: 1, labels: { ...labels, status: state.toLowerCase() } });
    if (progress === undefined) continue;
    tasks.push({ labels, values: progress });
    for (const values of progress.resources)
      resources.push({ labels: { ...labels, resource: values.name }, values });
  }
  yield gauge(`${PREFIX}_worker_healthy`, '1 while the worker is in its group', Number(isHealthy));
  yield gauge(`${PREFIX}_connector_status`, '1 for the state of a connector', connectorStates);
  yield gauge(`${PREFIX}_task_status`, '1 for the state of a task', taskStates);
  yield* progressMetrics(`${PREFIX}_task`, tasks);
  yield gauge(
    `${PREFIX}_task_retained_wal_bytes`,
    'The WAL that a database keeps for the task',
    samplesOf(tasks, (values) => values.retained_wal_bytes ?? null),
  );
  yield gauge(
    `${PREFIX}_task_safe_wal_bytes`,
    'The WAL that can be written before the replication slot is invalidated',
    samplesOf(tasks, (values) => values.safe_wal_bytes ?? null),
  );
  yield* progressMetrics(`${PREFIX}_resource`, resources);
}

type Read = (values: Series['values']) => number | null;

function* samplesOf(series: readonly Series[], read: Read): Iterable<Sample> {
  for (const { labels, values } of series) {
    const value = read(values);
    if (value !== null) yield { value, labels };
  }
}

function progressMetrics(prefix: string, series: readonly Series[]): MetricFamily[] {
  const samples = (read: Read): Iterable<Sample> => samplesOf(series, read);
  return [
    gauge(
      `${prefix}_last_success_timestamp_seconds`,
      'The time of the last successful attempt',
      samples(({ last_success: ms }) => (ms === null ? null : ms / 1000)),
    ),
    gauge(
      `${prefix}_lag`,
      'Records or bytes that are left to process',
      samples(({ lag }) => lag),
    ),
    gauge(
      `${prefix}_error`,
      '1 while there is a current error',
      samples(({ error }) => Number(error !== null)),
    ),
    counter(
      `${prefix}_retries_total`,
      'Attempts that have failed',
      samples(({ retries }) => retries),
    ),
    counter(
      `${prefix}_skipped_records_total`,
      'Records that were dropped or sent to the dead letter topic',
      samples(({ skipped }) => skipped),
    ),
  ];
}
