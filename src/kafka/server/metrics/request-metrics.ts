import { counter, gauge, type MetricFamily, type Sample } from '../../../metrics/families.ts';
import { ErrorCode, errorOf } from '../../../wire/kafka/errors.ts';
import type { RequestCounts, RequestKind } from '../../network/request-counts.ts';
import { countOf, each, histogram } from './series.ts';

const PREFIX = 'kafka_network_requestmetrics';

const HISTOGRAMS = [
  ['total', 'totaltimems', 'Milliseconds from reading a request until the socket has its answer.'],
  ['requestQueue', 'requestqueuetimems', 'Milliseconds from reading a request until its handler begins.'],
  ['local', 'localtimems', 'Milliseconds in the first turn of the handler.'],
  ['remote', 'remotetimems', 'Milliseconds of waiting for replicas, records, members, ZooKeeper or a disk.'],
  ['responseQueue', 'responsequeuetimems', 'Milliseconds behind earlier answers of the connection.'],
  ['responseSend', 'responsesendtimems', 'Milliseconds until the socket has taken the answer.'],
  ['throttle', 'throttletimems', 'Milliseconds for which quotas hold the client back.'],
  ['bytes', 'requestbytes', 'Size of requests.'],
] as const;

/** Requests and connections. */
export function* requestMetrics(counts: RequestCounts, listeners: readonly string[]): Iterable<MetricFamily> {
  const { kinds } = counts;
  yield counter(`${PREFIX}_requests_total`, 'Requests that have been served.', kinds.flatMap(versionsOf));
  yield counter(`${PREFIX}_errors_total`, 'Error codes in answers, NONE included.', kinds.flatMap(errorsOf));
  for (const [which, name, help] of HISTOGRAMS) {
    const series = kinds.map((kind) => ({ summary: kind.column(which), labels: { request: kind.name } }));
    yield* histogram(`${PREFIX}_${name}`, help, series);
  }
  let [requests, responses] = [0, 0];
  for (const { queued } of counts.connections) {
    requests += queued.requests;
    responses += queued.responses;
  }
  yield gauge('kafka_network_requestchannel_requestqueuesize', 'Requests that are read and wait.', requests);
  yield gauge(
    'kafka_network_requestchannel_responsequeuesize',
    'Answers that are ready and wait.',
    responses,
  );
  yield counter(
    'streamkeeper_slow_requests_total',
    'Beyond streamkeeper.slow.request.ms.',
    counts.slowRequests,
  );
  const byListener = (read: (listener: string) => number) =>
    each(listeners, (listener) => ({ listener }), read);
  // The second name follows Strimzi's rules.
  for (const name of ['streamkeeper_connections', 'kafka_server_socket_server_metrics_connection_count']) {
    yield gauge(
      name,
      'Connections that are open, and logged in where that is asked for.',
      byListener((listener) => countOf(counts.connections, ({ info }) => info.listenerName === listener)),
    );
  }
  yield counter(
    'streamkeeper_connections_accepted_total',
    'Connections that have come that far.',
    byListener((listener) => counts.accepted.get(listener)?.count ?? 0),
  );
}

function versionsOf({ name, byVersion }: RequestKind): Sample[] {
  return [...byVersion].flatMap((value, version) =>
    value === 0 ? [] : { value, labels: { request: name, version: String(version) } },
  );
}

function errorsOf({ name, errors }: RequestKind): Sample[] {
  return [[ErrorCode.NONE, errors.none] as const, ...errors.others]
    .filter(([, value]) => value > 0)
    .map(([code, value]) => ({ value, labels: { request: name, error: errorOf(code).name } }));
}
