/** The operations of a worker on a whole connector. An invalid request is refused with a DataError. */
import { errorMessage } from '../../base/error-message.ts';
import type { Admin } from '../../clients/kafka/admin/admin.ts';
import type { CommittedOffset } from '../../clients/kafka/admin/group-offsets.ts';
import { isKafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { parseProducerConfig } from '../../clients/kafka/config/producer-config.ts';
import { Producer } from '../../clients/kafka/producer/producer.ts';
import { parseConfig } from '../core/config.ts';
import type { Connector, PartitionOffset, SourceConnector } from '../core/connector.ts';
import { DataError } from '../core/errors.ts';
import {
  type Configured,
  clientProperties,
  isExactlyOnce,
  pluginContext,
  type TaskHost,
  withAdmin,
} from './host.ts';
import { sinkGroupId } from './sink-settings.ts';
import { SourceOffsets } from './source-offsets.ts';
import { transactionalIdOf } from './source-run.ts';

function pluginOf(host: TaskHost, { settings }: Configured): Promise<Connector> {
  return host.plugins.connector(settings['connector.class']?.trim() ?? '');
}

function offsetsWriterId(host: TaskHost, connector: Configured): string {
  return `${host.groupId}-${connector.name}`;
}

/** Fences a source's tasks 0 to `taskCount` - 1 and any change of its offsets, and aborts their open transactions. */
export async function fenceSourceTasks(
  host: TaskHost,
  connector: Configured,
  taskCount: number,
  signal?: AbortSignal,
): Promise<void> {
  if (!isExactlyOnce(host)) return;
  const ids = Array.from({ length: taskCount }, (_, task) => transactionalIdOf(host, connector.name, task));
  await withAdmin(
    host,
    connector.settings,
    (admin) => admin.fenceProducers([...ids, offsetsWriterId(host, connector)]),
    signal,
  );
}

export async function readOffsets(host: TaskHost, connector: Configured): Promise<PartitionOffset[]> {
  if ((await pluginOf(host, connector)).kind === 'source') {
    const offsets = await SourceOffsets.read(host, connector);
    return offsets.partitions().map((partition) => ({ partition, offset: offsets.get(partition) ?? null }));
  }
  const groupId = sinkGroupId(connector);
  const groups = await withAdmin(host, connector.settings, (admin) =>
    admin.listConsumerGroupOffsets([groupId]),
  );
  return [...(groups.get(groupId)?.values() ?? [])].map(({ topic, partition, offset }) => ({
    partition: { kafka_partition: partition, kafka_topic: topic },
    offset: { kafka_offset: offset },
  }));
}

/** An entry of a user's request, which has not been checked yet. */
interface RequestedOffset {
  readonly partition: Readonly<Record<string, unknown>> | null;
  readonly offset: Readonly<Record<string, unknown>> | null;
}

/** The connector must be stopped, and the tasks of a source fenced. */
export async function alterOffsets(
  host: TaskHost,
  connector: Configured,
  changes: readonly RequestedOffset[],
  confirmStopped: () => Promise<void>,
): Promise<void> {
  const plugin = await pluginOf(host, connector);
  // Encoding checks the values before they are used.
  if (plugin.kind === 'source')
    return writeSourceOffsets(host, connector, plugin, changes as PartitionOffset[], confirmStopped);
  const parsed = changes.map(sinkOffsetOf);
  const [removed, set] = [
    parsed.filter(({ offset }) => offset < 0),
    parsed.filter(({ offset }) => offset >= 0),
  ];
  await changeGroup(host, connector, async (admin, groupId) => {
    if (set.length > 0) await admin.alterConsumerGroupOffsets(groupId, set);
    if (removed.length > 0) await admin.deleteConsumerGroupOffsets(groupId, removed);
  });
}

/** The connector must be stopped, and the tasks of a source fenced. */
export async function resetOffsets(
  host: TaskHost,
  connector: Configured,
  confirmStopped: () => Promise<void>,
): Promise<void> {
  const plugin = await pluginOf(host, connector);
  if (plugin.kind === 'source') return writeSourceOffsets(host, connector, plugin, undefined, confirmStopped);
  await changeGroup(host, connector, (admin, groupId) => admin.deleteGroups([groupId]));
}

async function changeGroup(
  host: TaskHost,
  connector: Configured,
  change: (admin: Admin, groupId: string) => Promise<unknown>,
): Promise<void> {
  try {
    await withAdmin(host, connector.settings, (admin) => change(admin, sinkGroupId(connector)));
  } catch (error) {
    // A group that does not exist has no offsets to remove.
    if (!isKafkaError(error, 'GROUP_ID_NOT_FOUND')) throw error;
  }
}

/** The offset -1 stands for a removal. */
function sinkOffsetOf({ partition, offset }: RequestedOffset): CommittedOffset {
  const whole = (map: RequestedOffset['offset'], key: string, digits: number): number => {
    const text = String(map?.[key]);
    if (/^\d+$/.test(text) && text.length <= digits) return Number(text);
    throw new DataError(`${key} is ${text}: specify an integer of at least 0`);
  };
  const topic = partition?.kafka_topic;
  if (typeof topic !== 'string')
    throw new DataError('the partition of a sink offset needs the keys kafka_topic and kafka_partition');
  return {
    topic,
    partition: whole(partition, 'kafka_partition', 9),
    offset: offset === null ? -1 : whole(offset, 'kafka_offset', 15),
  };
}

/** Without `requested`, removes all offsets. */
async function writeSourceOffsets(
  host: TaskHost,
  connector: Configured,
  plugin: SourceConnector,
  requested: readonly PartitionOffset[] | undefined,
  confirmStopped: () => Promise<void>,
): Promise<void> {
  const offsets = await SourceOffsets.read(host, connector);
  const changes = requested ?? offsets.partitions().map((partition) => ({ partition, offset: null }));
  const records = changes.flatMap(({ partition, offset }) => offsets.recordsFor(partition, offset));
  try {
    await plugin.alterOffsets?.(
      parseConfig(plugin.config, connector.settings),
      changes,
      pluginContext(host, connector),
    );
  } catch (error) {
    throw new DataError(errorMessage(error), { cause: error });
  }
  const isAtomic = isExactlyOnce(host);
  const properties = {
    ...clientProperties(host, 'producer', connector.settings),
    ...(isAtomic && { 'transactional.id': offsetsWriterId(host, connector) }),
  };
  const producer = new Producer(host.env, parseProducerConfig(properties).options);
  try {
    if (isAtomic) await producer.initTransactions();
    // A resume after this check fences the producer.
    await confirmStopped();
    await (isAtomic ? producer.transaction(() => producer.sendMany(records)) : producer.sendMany(records));
  } finally {
    await producer.close({ timeoutMs: 0 });
  }
}
