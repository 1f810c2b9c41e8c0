import { Consumer } from '../../clients/kafka/consumer/consumer.ts';
import type { ConsumerRecord } from '../../clients/kafka/consumer/state/consumer-record.ts';
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { keyValueArgs } from '../common/overrides.ts';
import { rewind } from '../common/rewind.ts';
import type { ToolEnv } from '../common/tool-env.ts';
import { javaPattern } from '../java/java-pattern.ts';
import { asJavaError } from '../java/kafka-failure.ts';
import type { ConsoleConsumerOptions } from '../options/kafka-console-consumer.ts';
import { consumerOptionsFor, loadProperties } from '../tool/client-settings.ts';
import { logException } from '../tool/log-exception.ts';
import { withNetworkWarnings } from '../tool/network-warnings.ts';
import { ToolExit } from '../tool/tool.ts';
import { chosenFormatter } from './formatter-options.ts';
import type { MessageFormatter } from './formatters/message-formatter.ts';
import { printRecords, runConsumer } from './print-records.ts';

const LOGGER = 'org.apache.kafka.tools.consumer.ConsoleConsumer';

export type Usage = (message: string) => ToolExit;

/** The start position in the partition given by `--partition`. */
type Start = 'earliest' | 'latest' | number;

/** Consumes and prints records until a limit is reached. Resolves to the exit code. */
export async function runConsoleConsumer(
  options: ConsoleConsumerOptions,
  usage: Usage,
  env: ToolEnv = createNodeEnv({ logLevel: 'silent' }),
): Promise<number> {
  const properties = consumerProperties(env, options, usage);
  const start = startOf(options, usage);
  const timeoutMs = options.bigint('timeout-ms') ?? -1n;
  const formatter = chosenFormatter(env, options, options.all('property'), usage);
  const settings = {
    properties,
    start,
    formatter,
    timeoutMs: timeoutMs < 0n ? undefined : Number(timeoutMs),
  };
  return runConsumer(env, options, LOGGER, (signal) => consume(env, options, settings, signal));
}

interface Settings {
  readonly properties: ReadonlyMap<string, string>;
  readonly start: Start;
  readonly formatter: MessageFormatter;
  readonly timeoutMs: number | undefined;
}

async function consume(
  env: ToolEnv,
  options: ConsoleConsumerOptions,
  { properties, start, formatter, timeoutMs }: Settings,
  signal: AbortSignal,
): Promise<void> {
  const settings = await consumerOptionsFor(properties, env);
  const client = `Consumer clientId=${properties.get('client.id')}, groupId=${properties.get('group.id')}`;
  const consumer = new Consumer(withNetworkWarnings(env, client), settings);
  try {
    begin(env, consumer, options, start);
    await printRecords<ConsumerRecord>({
      env,
      poll: () => consumer.poll({ signal, ...(timeoutMs === undefined ? {} : { timeoutMs }) }),
      formatter,
      maxMessages: () => options.number('max-messages') ?? -1,
      signal,
      logger: LOGGER,
      unprintable: (_, error) => skipsUnprintable(env, options, error),
      left: (records) => rewind(consumer, records),
    });
    // Every record that was not rewound has been printed. Commit now, because auto-commit would wait for the
    // next poll.
    if (settings.enableAutoCommit === true) await consumer.commit();
  } finally {
    await consumer.close();
  }
}

/** Whether to continue after a record that cannot be formatted. If so, logs the error. */
export function skipsUnprintable(env: ToolEnv, options: ConsoleConsumerOptions, error: unknown): boolean {
  if (!options.has('skip-message-on-error')) return false;
  logException('Error processing message, skipping this message: ', asJavaError(error), LOGGER, env);
  return true;
}

/** Subscribes to the topics or assigns the partition. */
function begin(env: ToolEnv, consumer: Consumer, options: ConsoleConsumerOptions, start: Start): void {
  const topic = options.text('topic');
  const partition = options.number('partition');
  if (topic === undefined) {
    consumer.subscribe(
      javaPattern(options.text('include') ?? options.required('whitelist'), env.compileRegExp),
    );
  } else if (partition === undefined) {
    consumer.subscribe(topic);
  } else {
    const assigned = [{ topic, partition }];
    consumer.assign(assigned);
    if (start === 'earliest') consumer.seekToBeginning(assigned);
    else if (start === 'latest') consumer.seekToEnd(assigned);
    else consumer.seek({ topic, partition }, start);
  }
}

/** The settings of `--consumer.config`, `--consumer-property` and `--group`. */
export function givenProperties(
  env: ToolEnv,
  options: ConsoleConsumerOptions,
  usage: Usage,
): Map<string, string> {
  const fromFile = loadProperties(env, options.text('consumer.config'));
  const fromArgs = keyValueArgs(options.all('consumer-property'));
  const groups = new Set(
    [options.text('group'), fromFile.get('group.id'), fromArgs.get('group.id')].filter(
      (group) => group !== undefined,
    ),
  );
  checkGroups(options, [...groups], usage);
  const properties = new Map([...fromFile, ...fromArgs]);
  for (const group of groups) properties.set('group.id', group);
  return properties;
}

/** `ConsoleConsumerOptions.buildConsumerProps`. */
function consumerProperties(
  env: ToolEnv,
  options: ConsoleConsumerOptions,
  usage: Usage,
): Map<string, string> {
  const properties = givenProperties(env, options, usage);
  setOffsetReset(properties, options.has('from-beginning'));
  properties.set('bootstrap.servers', options.required('bootstrap-server'));
  if (!properties.has('client.id')) properties.set('client.id', 'console-consumer');
  if (options.has('isolation-level') || !properties.has('isolation.level')) {
    properties.set('isolation.level', options.required('isolation-level'));
  }
  const group = properties.get('group.id');
  properties.set('group.id', group ?? `console-consumer-${env.random.below(100_000)}`);
  // Do not commit for a generated group id, which would only use up the coordinator's memory.
  if (group === undefined && !properties.has('enable.auto.commit'))
    properties.set('enable.auto.commit', 'false');
  return properties;
}

function checkGroups(options: ConsoleConsumerOptions, groups: readonly string[], usage: Usage): void {
  if (groups.length > 1) {
    const detected = groups.map((group) => `'${group}'`).join(', ');
    throw usage(`--group and the group.id settings name different groups. Keep one of ${detected}`);
  }
  if (groups.length > 0 && options.has('partition')) {
    throw usage('--partition reads without a group: remove it or the group id.');
  }
}

export function setOffsetReset(properties: Map<string, string>, fromBeginning: boolean): void {
  const given = properties.get('auto.offset.reset');
  if (given === undefined) {
    properties.set('auto.offset.reset', fromBeginning ? 'earliest' : 'latest');
  } else if (fromBeginning && given !== 'earliest') {
    const conflict = `--from-beginning and 'auto.offset.reset=${given}'`;
    const stderr = `${conflict} conflict: remove one of them\n`;
    throw new ToolExit(1, { stderr });
  }
}

function startOf(options: ConsoleConsumerOptions, usage: Usage): Start {
  if (!options.has('offset')) return options.has('from-beginning') ? 'earliest' : 'latest';
  const text = options.required('offset');
  const word = text.toLowerCase();
  if (word === 'earliest' || word === 'latest') return word;
  const offset = Number(text);
  if (/^\+?\d+$/.test(text) && Number.isSafeInteger(offset)) return offset;
  throw usage(`Invalid --offset ${text}: write earliest, latest or a number from 0.`);
}
