/** `kafka-console-consumer --zookeeper`, as in Apache's `ConsoleConsumer` (1.1). */

import { unlessAborted } from '../../base/abort.ts';
import { assert } from '../../base/assert.ts';
import { type ConfigValues, checkValues, configValues } from '../../base/config-keys/config-def.ts';
import { ConfigError } from '../../base/config-keys/config-error.ts';
import { MAX_TIMER_MS } from '../../base/duration.ts';
import type { MessageStream } from '../../clients/kafka/zookeeper-based/message-stream.ts';
import {
  ZooKeeperConsumer,
  type ZooKeeperConsumerOptions,
} from '../../clients/kafka/zookeeper-based/zookeeper-consumer.ts';
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import type { Timer } from '../../env/timers.ts';
import { strayKeys } from '../../security/stray-settings.ts';
import { CliError } from '../common/failure.ts';
import { logLine } from '../common/log-line.ts';
import { checkZnodeName, StoredGroups } from '../common/stored-groups.ts';
import type { ToolEnv } from '../common/tool-env.ts';
import { securityOfTool } from '../common/zookeeper-access.ts';
import { registeredBrokers, withZooKeeper } from '../common/zookeeper-bootstrap.ts';
import { JavaError } from '../java/java-error.ts';
import type { ConsoleConsumerOptions } from '../options/kafka-console-consumer.ts';
import { zooKeeperConsumerDefs as defs } from '../tool/zookeeper-consumer-defs.ts';
import { givenProperties, setOffsetReset, skipsUnprintable, type Usage } from './console-consumer.ts';
import { chosenFormatter } from './formatter-options.ts';
import type { PrintableRecord } from './formatters/message-formatter.ts';
import { printRecords, runConsumer } from './print-records.ts';

const LOGGER = 'kafka.tools.ConsoleConsumer$';
/** The sample files have these keys, and `--zookeeper` overrides them. */
const ADDRESS_KEYS = ['bootstrap.servers', 'zookeeper.connect'];

type Settings = ConfigValues<typeof defs>;

/** Consumes and prints records until a limit is reached. Resolves to the exit code. */
export async function runZooKeeperConsoleConsumer(
  options: ConsoleConsumerOptions,
  usage: Usage,
  env: ToolEnv = createNodeEnv({ logLevel: 'warn' }),
): Promise<number> {
  const settings = settingsOf(env, givenProperties(env, options, usage), options);
  const formatter = chosenFormatter(env, options, options.all('property'), usage);
  const timeoutMs = Number(options.bigint('timeout-ms') ?? settings.consumerTimeoutMs);
  const zookeeperConnect = options.required('zookeeper');
  for (const name of [settings.groupId, options.text('topic')])
    if (typeof name === 'string') checkZnodeName(name);
  const groupId = await withZooKeeper(env, zookeeperConnect, async (client) => {
    await registeredBrokers(client, zookeeperConnect);
    const groups = new StoredGroups(client);
    if (settings.groupId === null) return unusedGroupId(env, await groups.list());
    await prepareOffsets(groups, settings.groupId, options);
    return settings.groupId;
  });
  return runConsumer(env, options, LOGGER, async (signal) => {
    const consumer = await ZooKeeperConsumer.connect(env, {
      zookeeperConnect,
      zookeeperSecurity: { security: await securityOfTool(env) },
      ...consumerOptions(env, settings, groupId),
    });
    try {
      const [stream] = await subscribe(consumer, options);
      assert(stream !== undefined, 'one stream was requested');
      await printRecords({
        env,
        poll: () => nextRecord(env, stream, timeoutMs, signal),
        formatter,
        maxMessages: () => options.number('max-messages') ?? -1,
        signal,
        logger: LOGGER,
        // Marks the record as consumed, even if it is the last.
        printed: () => void stream.return(),
        unprintable: (_, error) => {
          const isSkipped = skipsUnprintable(env, options, error);
          if (isSkipped) void stream.return();
          return isSkipped;
        },
      });
    } finally {
      await consumer.close();
      if (settings.groupId === null)
        await withZooKeeper(env, zookeeperConnect, (client) =>
          new StoredGroups(client).deleteIfInactive(groupId),
        );
    }
  });
}

function settingsOf(env: ToolEnv, given: Map<string, string>, options: ConsoleConsumerOptions): Settings {
  if (given.get('auto.offset.reset')?.trim() !== 'smallest')
    setOffsetReset(given, options.has('from-beginning'));
  if (options.has('isolation-level')) given.set('isolation.level', options.required('isolation-level'));
  const isKnown = (key: string) => Object.hasOwn(defs, key) || ADDRESS_KEYS.includes(key);
  const strays = strayKeys(given, isKnown);
  const unused = [...given.keys()].filter((key) => !isKnown(key) && !strays.has(key));
  if (unused.length > 0)
    logLine('WARN', `These settings have no effect with --zookeeper: ${unused.join(', ')}`, LOGGER, env);
  try {
    return configValues(defs, checkValues(defs, given));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new CliError(`${error.message}. Change it, or replace --zookeeper with --bootstrap-server`);
  }
}

/** A generated group is deleted on exit, so it must be new. */
function unusedGroupId(env: ToolEnv, existing: readonly string[]): string {
  let number = env.random.below(100_000);
  while (existing.includes(`console-consumer-${number}`)) number++;
  return `console-consumer-${number}`;
}

async function prepareOffsets(
  groups: StoredGroups,
  group: string,
  options: ConsoleConsumerOptions,
): Promise<void> {
  if (options.has('delete-consumer-offsets')) return groups.deleteOffsets(group);
  if (!options.has('from-beginning') || (await groups.topics(group, 'offsets')).length === 0) return;
  throw new CliError(
    `Found previous offset information for this group ${group}. Add --delete-consumer-offsets to start again, or remove --from-beginning to continue`,
  );
}

function consumerOptions(
  env: ToolEnv,
  settings: Settings,
  groupId: string,
): Omit<ZooKeeperConsumerOptions, 'zookeeperConnect'> {
  const generatedId = `${env.net.hostname()}-${env.clock.nowMs()}-${env.random.bytes(4).toString('hex')}`;
  return {
    groupId,
    consumerId: `${groupId}_${settings.consumerId ?? generatedId}`,
    clientId: settings.clientId ?? groupId,
    autoCommit: settings.autoCommitEnable,
    autoCommitIntervalMs: settings.autoCommitIntervalMs,
    autoOffsetReset: ['smallest', 'earliest'].includes(settings.autoOffsetReset) ? 'smallest' : 'largest',
    isolationLevel: 'read_uncommitted',
    fetchMessageMaxBytes: settings.fetchMessageMaxBytes,
    fetchMinBytes: settings.fetchMinBytes,
    fetchWaitMaxMs: settings.fetchWaitMaxMs,
    queuedMaxMessageChunks: settings.queuedMaxMessageChunks,
    rebalanceBackoffMs: settings.rebalanceBackoffMs,
    rebalanceMaxRetries: settings.rebalanceMaxRetries,
    refreshLeaderBackoffMs: settings.refreshLeaderBackoffMs,
    requestTimeoutMs: settings.socketTimeoutMs,
    zookeeperSessionTimeoutMs: settings.zookeeperSessionTimeoutMs,
    zookeeperConnectionTimeoutMs: settings.zookeeperConnectionTimeoutMs ?? settings.zookeeperSessionTimeoutMs,
  };
}

async function subscribe(
  consumer: ZooKeeperConsumer,
  options: ConsoleConsumerOptions,
): Promise<readonly MessageStream[]> {
  const exclude = options.text('blacklist');
  if (exclude !== undefined) return consumer.createMessageStreamsByFilter({ exclude });
  const topic = options.text('topic');
  // Apache's tool also takes a list or a pattern as --topic. Only a plain name can select an internal topic.
  if (topic !== undefined && /^[\w.-]+$/.test(topic))
    return (await consumer.createMessageStreams({ [topic]: 1 })).get(topic) ?? [];
  return consumer.createMessageStreamsByFilter({
    include: topic ?? options.text('include') ?? options.required('whitelist'),
  });
}

/** A negative timeout means none. */
async function nextRecord(
  env: ToolEnv,
  stream: MessageStream,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<PrintableRecord[]> {
  let timer: Timer | undefined;
  const timeout = new Promise<never>((_, reject) => {
    if (timeoutMs < 0) return;
    timer = env.timers.after(Math.min(timeoutMs, MAX_TIMER_MS), () =>
      reject(new JavaError('kafka.consumer.ConsumerTimeoutException', null)),
    );
  });
  try {
    const { value } = await unlessAborted(Promise.race([stream.next(), timeout]), signal);
    if (value === undefined) return [];
    return [{ leaderEpoch: -1, deliveryCount: undefined, timestampType: stream.timestampType, ...value }];
  } finally {
    timer?.cancel();
  }
}
