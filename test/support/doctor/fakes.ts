import assert from 'node:assert/strict';
import type { Finding } from '../../../src/cli/doctor/finding.ts';
import type { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { itemResults } from '../../../src/clients/kafka/admin/item-results.ts';
import type { PartitionInfo } from '../../../src/clients/kafka/cluster/cluster-metadata.ts';
import { KafkaError } from '../../../src/clients/kafka/common/kafka-error.ts';
import type { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';

export const kafkaError = (code: KafkaError['code']): KafkaError => new KafkaError(code, code);

export const results = <K, V>(entries: readonly (readonly [K, V])[]) =>
  itemResults(Promise.resolve(new Map(entries)));

/** Asserts that there is one finding for each pattern, in order. A pattern matches `VERDICT CHECK: MESSAGE -> REMEDY`. */
export function assertFindings(findings: readonly Finding[], patterns: readonly RegExp[]): void {
  const lines = findings.map(
    ({ verdict, check, message, remedy }) =>
      `${verdict} ${check}: ${message}${remedy ? ` -> ${remedy}` : ''}`,
  );
  assert.equal(lines.length, patterns.length, `the findings are:\n${lines.join('\n')}`);
  for (const [index, pattern] of patterns.entries()) assert.match(lines[index] ?? '', pattern);
}

export interface AdminState {
  /** The only partition of each topic. By default, broker 1 leads it and broker 2 is in sync. */
  readonly topics?: Readonly<Record<string, Partial<PartitionInfo>>>;
  /** By topic name or broker ID. */
  readonly configs?: Readonly<Record<string, Readonly<Record<string, string | null>> | KafkaError>>;
  /** Whether the configs have their default values. */
  readonly isDefault?: boolean;
  /** The only log directory of each broker. */
  readonly logDirectory?: object;
}

/** An admin client that describes `state`. `methods` adds or replaces methods. */
export function fakeAdmin(
  { topics = {}, configs = {}, isDefault = false, logDirectory }: AdminState,
  methods: object = {},
): Admin {
  const healthy = { partition: 0, leader: 1, replicas: [1, 2], isr: [1, 2], offlineReplicas: [] };
  const configOf = (name: string, keys: readonly string[]) => {
    const config = configs[name] ?? {};
    if (config instanceof KafkaError) return config;
    const entries = Object.entries(config).map(([key, value]) => ({ name: key, value, isDefault }));
    return { name, entries: entries.filter((entry) => keys.includes(entry.name)) };
  };
  return {
    listTopics: async () =>
      new Map(
        Object.entries(topics).map(([name, partition]) => [
          name,
          { name, partitions: [{ ...healthy, ...partition }] },
        ]),
      ),
    describeConfigs: (resources: { name: string; keys: string[] }[]) =>
      results(resources.map(({ name, keys }) => [name, configOf(name, keys)])),
    describeLogDirs: (ids: number[]) =>
      results(ids.map((id) => [id, [{ path: '/logs', replicas: [], ...logDirectory }]])),
    listPartitionReassignments: async () => new Map(),
    ...methods,
  } as unknown as Admin;
}

/** A client of the ZooKeeper of the cluster `scripted`. `controller` is the content of `/controller`. */
export function fakeZooKeeper(registered: readonly number[], controller: object): ZooKeeperClient {
  const znodes: Record<string, object> = { '/cluster/id': { id: 'scripted' }, '/controller': controller };
  return {
    getChildren: async () => registered.map(String),
    getData: async (path: string) => ({
      data: Buffer.from(JSON.stringify(znodes[path] ?? { timestamp: 0 })),
    }),
    exists: async (path: string) => (path.startsWith('/brokers/ids/') ? { ctime: 0n } : null),
    create: async (path: string) => path,
    delete: async () => undefined,
    close: async () => undefined,
  } as unknown as ZooKeeperClient;
}
