import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import type { KafkaCluster } from '../../tools/peers/kafka-cluster.ts';

/**
 * Log lines of Apache's broker about malformed requests and responses; not those about unreachable brokers.
 */
const COMPLAINT =
  /(Schema|InvalidRequest|UnsupportedVersion|CorruptRecord|InvalidRecord|UnknownServer|BufferUnderflow|IllegalArgument|IllegalState)Exception/;

/**
 * Apache's coordinator logs this when the first of a producer's markers in one request has completed the
 * transaction. It also does so in a cluster of only Apache's brokers: see `scenarios/split-markers.ts`.
 */
const ALREADY_COMPLETE =
  /current state is Complete(Commit|Abort), and its pending state is None while trying to remove partitions/;

/** Fails if an Apache broker has logged a protocol error. */
export function assertNoComplaints(cluster: KafkaCluster): void {
  for (const broker of cluster.brokers) {
    const path = cluster.logFile(broker, 'apache');
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
    const found = lines.filter((line) => COMPLAINT.test(line) && !ALREADY_COMPLETE.test(line));
    assert.deepEqual(found.slice(0, 5), [], `broker ${broker.id} complains`);
  }
}
