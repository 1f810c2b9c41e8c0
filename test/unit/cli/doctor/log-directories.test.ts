import { describe, it } from 'node:test';
import { DISK_FULL_KEY } from '../../../../src/base/disk-reserve.ts';
import { INCOMPLETE_LOGS_KEY, STRAY_LOGS_KEY } from '../../../../src/base/log-directory-status.ts';
import { checkDiskSpace, checkLogDirectories } from '../../../../src/cli/doctor/log-directories.ts';
import { checkReplicaFiles } from '../../../../src/cli/doctor/replica-files.ts';
import { assertFindings, fakeAdmin, kafkaError } from '../../../support/doctor/fakes.ts';

it('doctor reports an offline log directory as a problem only if it held a replica', async () => {
  const admin = fakeAdmin({
    topics: { orders: { offlineReplicas: [2] } },
    logDirectory: { error: kafkaError('KAFKA_STORAGE_ERROR') },
  });
  assertFindings(await checkLogDirectories(admin, [1, 2]), [
    /^warning brokers: broker 1: .*offline/,
    /^problem brokers: broker 2: .*offline/,
  ]);
});

describe('doctor reports the full disk of one broker', () => {
  for (const [rule, isr, minIsr, expected] of [
    ['as a warning if enough replicas with room are in sync', [2], '1', /^warning/],
    ['as a warning if another in-sync replica has room', [1, 2], '1', /^warning/],
    ['as a problem if too few replicas are in sync', [2], '2', /^problem/],
    ['as a problem if it has the only in-sync replica', [1], '1', /^problem/],
  ] as const) {
    it(rule, async () => {
      const admin = fakeAdmin({
        topics: { orders: { isr } },
        configs: { 1: { [DISK_FULL_KEY]: 'true' }, orders: { 'min.insync.replicas': minIsr } },
        logDirectory: { totalBytes: 1e9, usableBytes: 1e6 },
      });
      assertFindings(await checkDiskSpace(admin, [1, 2]), [expected, /^warning brokers: broker 2/]);
    });
  }
});

describe("doctor's check of replica files", () => {
  const list = (count: number, ...paths: string[]) => JSON.stringify({ count, paths });
  for (const [rule, config, expected] of [
    [
      'names incomplete and stray logs, and counts those that are not listed',
      { [INCOMPLETE_LOGS_KEY]: list(2, 'a', 'b'), [STRAY_LOGS_KEY]: list(3, 'c') },
      [/^warning .*missing from a, b ->/, /^warning .*disk space in c and 2 more,/],
    ],
    ['reports nothing for an empty list', { [STRAY_LOGS_KEY]: list(0) }, []],
    ["reports nothing for Apache's brokers, which lack the keys", {}, []],
    ['reports nothing if the user is not authorized', kafkaError('CLUSTER_AUTHORIZATION_FAILED'), []],
    [
      'is inconclusive after another error',
      kafkaError('TIMED_OUT'),
      [/^unknown .*cannot check .*TIMED_OUT$/],
    ],
  ] as const) {
    it(rule, async () =>
      assertFindings(await checkReplicaFiles(fakeAdmin({ configs: { 1: config } }), [1]), expected),
    );
  }
});
