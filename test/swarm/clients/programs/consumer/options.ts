import type { ConsumerOptions } from '../../../../../src/clients/kafka/consumer/state/consumer-options.ts';
import type { SimRandom } from '../../../../../src/env/sim/sim-random.ts';
import { CallbackError, type ClientProcess } from '../../client-process.ts';
import { inRange, pick, weighted } from '../../draw.ts';

export type Options = ConsumerOptions<Buffer, string>;

/** What all consumers of a run have in common. */
export interface GroupShape {
  readonly mode: 'eager' | 'cooperative' | 'kip-848' | 'assign' | 'assign without a group';
  readonly isolation: 'read_committed' | 'read_uncommitted';
  readonly members: number;
  /** A coordinator that has loaded a group knows only the assignor in use, so every member needs that one. */
  readonly eagerAssignor: 'roundrobin' | 'sticky' | 'range';
}

export const GROUP = 'readers';

export function drawShape(random: SimRandom): GroupShape {
  const mode = weighted<GroupShape['mode']>(random, [
    [2, 'eager'],
    [2, 'cooperative'],
    [4, 'kip-848'],
    [1, 'assign'],
    [1, 'assign without a group'],
  ]);
  const isolation = random.chance(0.7) ? 'read_committed' : 'read_uncommitted';
  const eagerAssignor = pick(random, ['roundrobin', 'sticky', 'range'] as const);
  return {
    mode,
    isolation,
    eagerAssignor,
    members: mode.startsWith('assign') ? 1 : pick(random, [1, 2, 2, 3]),
  };
}

export function drawConsumerOptions(random: SimRandom, process: ClientProcess, shape: GroupShape): Options {
  return {
    ...process.drawOptions(random),
    ...drawGroupOptions(random, process, shape),
    // The invariants on committed and skipped records must hold without these two options.
    ...(shape.isolation === 'read_uncommitted' && { isolationLevel: shape.isolation }),
    ...weighted<Pick<Options, 'autoOffsetReset'>>(random, [
      [12, {}],
      [1, { autoOffsetReset: 'latest' }],
      [1, { autoOffsetReset: 'none' }],
      [1, { autoOffsetReset: { byDurationMs: inRange(random, 0, 10_000) } }],
    ]),
    onUnparsable: pick(random, ['fail', 'skip', 'raw'] as const),
    fetchMinBytes: random.chance(0.7) ? 1 : inRange(random, 0, 2 ** 20),
    // Shorter waits only cost time.
    fetchMaxWaitMs: inRange(random, 50, 2000),
    fetchMaxBytes: random.chance(0.6) ? 2 ** 26 : inRange(random, 1, 2 ** 16),
    maxPartitionFetchBytes: random.chance(0.6) ? 2 ** 20 : inRange(random, 1, 2 ** 12),
    maxPollRecords: inRange(random, 1, random.chance(0.7) ? 10 : 500),
    checkCrcs: random.chance(0.5),
    allowAutoCreateTopics: random.chance(0.5),
  };
}

function drawGroupOptions(
  random: SimRandom,
  { name }: ClientProcess,
  { mode, eagerAssignor }: GroupShape,
): Partial<Options> {
  if (mode === 'assign without a group') return {};
  const common = {
    groupId: GROUP,
    enableAutoCommit: random.chance(0.75),
    autoCommitIntervalMs: inRange(random, 20, 5000),
    maxPollIntervalMs: inRange(random, 1500, 20_000),
    ...(mode !== 'assign' && random.chance(0.2) ? { groupInstanceId: name } : {}),
  };
  if (mode === 'kip-848') {
    const assignor = random.chance(0.5) ? { groupRemoteAssignor: pick(random, ['uniform', 'range']) } : {};
    return { groupProtocol: 'consumer', ...common, ...assignor };
  }
  const heartbeatIntervalMs = inRange(random, 100, 1000);
  return {
    heartbeatIntervalMs,
    sessionTimeoutMs: heartbeatIntervalMs + inRange(random, 1000, 8000),
    partitionAssignors: [mode === 'cooperative' ? 'cooperative-sticky' : eagerAssignor],
    ...common,
  };
}

/** A deserializer that may be slow, asynchronous or throw. `refused` is called with a value that does not parse. */
export function drawDeserializer(
  random: SimRandom,
  process: ClientProcess,
  isCalm: () => boolean,
  refused: (value: string) => void,
): NonNullable<Options['valueDeserializer']> {
  const throwChance = random.chance(0.2) ? random.between(0, 0.1) : 0;
  const deserialize = (bytes: Buffer): string => {
    if (isCalm() || !random.chance(throwChance)) return bytes.toString();
    refused(bytes.toString());
    throw new CallbackError('the value does not parse');
  };
  if (random.chance(0.65)) return { deserialize };
  const lookUp = process.drawCallback(random, 500);
  return {
    async deserializeAsync(bytes: Buffer) {
      try {
        await lookUp();
      } catch (error) {
        throw Object.assign(error as Error, { retriable: true });
      }
      return deserialize(bytes);
    },
  };
}
