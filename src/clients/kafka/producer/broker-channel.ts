import { ErrorCode, errorOf } from '../../../wire/kafka/errors.ts';
import { ProduceRequest, ProduceResponse } from '../../../wire/kafka/messages/00-produce.ts';
import { type Infer, ZERO_UUID } from '../../../wire/kafka/schema/index.ts';
import { backoffMs } from '../cluster/backoff.ts';
import type { OpenConnection } from '../cluster/broker-pool.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { BrokerError, isKafkaError, KafkaError } from '../common/kafka-error.ts';
import { AuthenticationError } from '../network/authentication-error.ts';
import type { ProducerSettings } from './producer-options.ts';
import type { PartitionQueue } from './state/partition-queue.ts';
import type { ProducerBatch } from './state/producer-batch.ts';
import type { BatchResponse } from './state/producer-state.ts';

const PRODUCE = { request: ProduceRequest, response: ProduceResponse };
/** Batches of magic 2 begin with version 3, topics by id with 13. */
const FIRST_VERSION = 3;
const FIRST_VERSION_BY_ID = 13;
const FIRST_VERSION_OF_ZSTD = 7;
/** The last with which a transaction's partitions are added by a request of their own (KIP-890). */
const LAST_VERSION_OF_OLD_TRANSACTIONS = 11;

/** What became of a batch: what the broker said, or that it said nothing. */
export interface ProduceOutcome extends BatchResponse {
  readonly errorMessage: string | null;
  /** Errors of single records, by their index. */
  readonly recordErrors: ReadonlyMap<number, Error>;
  /** Why there is no answer. */
  readonly failure: KafkaError | undefined;
}

type ProduceResponseData = Infer<typeof ProduceResponse>;
type PartitionResponse = ProduceResponseData['responses'][number]['partitionResponses'][number];

const NO_RECORD_ERRORS: ReadonlyMap<number, Error> = new Map();
/** With acks 0 there is nothing to know. */
const UNKNOWN: ProduceOutcome = {
  errorCode: ErrorCode.NONE,
  baseOffset: -1,
  logAppendTimeMs: -1,
  logStartOffset: -1,
  errorMessage: null,
  recordErrors: NO_RECORD_ERRORS,
  failure: undefined,
};

interface ChannelOptions {
  readonly cluster: Cluster;
  readonly settings: ProducerSettings;
  /** The connection is there, or is not to be had. */
  readonly onChange: () => void;
  /** Whether partitions of a transaction need no request of their own. */
  readonly hasNewTransactions: () => boolean;
}

/** The way to one broker: its connection and the produce requests that it has not answered. */
export class BrokerChannel {
  readonly nodeId: number;
  /** Queues whose first batch is to be sent. */
  ready: PartitionQueue[] = [];
  /** Requests that are not answered. */
  inFlight = 0;
  private readonly options: ChannelOptions;
  private open: OpenConnection | undefined;
  private isConnecting = false;
  /** Consecutive connection attempts that found the broker missing from the metadata. */
  private absences = 0;
  private refusal: AuthenticationError | undefined;
  /** Pauses that the broker has asked for, and that are not over (KIP-219). */
  private throttles = 0;

  constructor(nodeId: number, options: ChannelOptions) {
    this.nodeId = nodeId;
    this.options = options;
  }

  /** Whether requests can be sent; begins to connect when not. */
  isReady(): boolean {
    if (this.throttles > 0) return false;
    if (this.open?.connection.isOpen === true) return true;
    if (!this.isConnecting) this.connect();
    return false;
  }

  /** Why the broker has not let this client in, told once: later records get a try of their own. */
  takeRefusal(): AuthenticationError | undefined {
    const { refusal } = this;
    this.refusal = undefined;
    return refusal;
  }

  /** Sends a request of these batches; the outcomes come in their order. Only when it is ready. */
  send(batches: readonly ProducerBatch[], done: (outcomes: readonly ProduceOutcome[]) => void): void {
    this.inFlight++;
    this.exchange(batches).then(
      (outcomes) => {
        this.inFlight--;
        done(outcomes);
      },
      (error: unknown) => {
        this.inFlight--;
        const outcome = failed(error);
        done(batches.map(() => outcome));
      },
    );
  }

  private connect(): void {
    this.isConnecting = true;
    this.reconnect().finally(() => {
      this.isConnecting = false;
      this.options.onChange();
    });
  }

  private async reconnect(): Promise<void> {
    const { cluster, settings } = this.options;
    const refresh = () => cluster.refresh().catch(() => undefined);
    // With acks 0, closing the connection is the only way for a broker to report that it is no longer the leader.
    if (settings.acks === 0 && this.open !== undefined) await refresh();
    this.open = undefined;
    try {
      this.open = await cluster.connectTo(this.nodeId);
      this.absences = 0;
    } catch (error) {
      if (error instanceof AuthenticationError) this.refusal = error;
      // The pool backs off between attempts to connect, but is not asked for a broker without an address.
      else if (isKafkaError(error, 'BROKER_NOT_AVAILABLE')) {
        const { retryBackoffMs, retryBackoffMaxMs } = cluster.settings;
        await cluster.backOff(
          backoffMs(cluster.env.random, retryBackoffMs, retryBackoffMaxMs, ++this.absences),
        );
      } else await refresh();
    }
  }

  private async exchange(batches: readonly ProducerBatch[]): Promise<readonly ProduceOutcome[]> {
    const { settings, cluster } = this.options;
    const { acks, transactionalId = null } = settings;
    const { open } = this;
    if (open === undefined) throw new KafkaError('DISCONNECTED', 'no connection', { retriable: true });
    const version = this.version(open, batches);
    const topicData = this.topicData(batches);
    const timeouts = settings.pace?.timeouts;
    const timeoutMs = timeouts?.ackMs ?? cluster.settings.requestTimeoutMs;
    const body = { transactionalId, acks, timeoutMs, topicData };
    if (acks !== 0) {
      const response = await open.connection.request(
        PRODUCE,
        version,
        body,
        timeouts && { timeoutMs: timeouts.answerMs },
      );
      if (response.throttleTimeMs > 0) this.throttle(response.throttleTimeMs);
      // By then a topic may be known under another id.
      const names = new Map(topicData.map(({ name, topicId }) => [topicId, name]));
      this.learnLeaders(response, names);
      return outcomes(batches, response, names);
    }
    await open.connection.send(ProduceRequest, version, body);
    return batches.map(() => UNKNOWN);
  }

  private throttle(forMs: number): void {
    const { cluster, onChange } = this.options;
    this.throttles++;
    const end = (): void => {
      this.throttles--;
      onChange();
    };
    // Records that wait keep the process by the timer of their expiry.
    cluster.env.timers.after(forMs, end, { inBackground: true });
  }

  private version({ versions }: OpenConnection, batches: readonly ProducerBatch[]): number {
    const { settings, cluster, hasNewTransactions } = this.options;
    const isOldTransaction = settings.transactionalId !== undefined && !hasNewTransactions();
    const areIdsKnown = batches.every(({ topic }) => {
      const info = cluster.metadata.topics.get(topic);
      return info !== undefined && info.topicId !== ZERO_UUID;
    });
    let max = ProduceRequest.versions.max;
    if (!areIdsKnown) max = Math.min(max, FIRST_VERSION_BY_ID - 1);
    if (isOldTransaction) max = Math.min(max, LAST_VERSION_OF_OLD_TRANSACTIONS);
    const min = batches.some(({ format }) => format.compression === 'zstd')
      ? FIRST_VERSION_OF_ZSTD
      : FIRST_VERSION;
    return versions.highest(ProduceRequest, { min, max });
  }

  private topicData(batches: readonly ProducerBatch[]) {
    const { cluster } = this.options;
    const topics = new Map<string, { index: number; records: Buffer }[]>();
    for (const batch of batches) {
      const partition = { index: batch.partition, records: batch.bytes() };
      const list = topics.get(batch.topic);
      if (list === undefined) topics.set(batch.topic, [partition]);
      else list.push(partition);
    }
    return [...topics].map(([name, partitionData]) => ({
      name,
      topicId: cluster.metadata.topics.get(name)?.topicId ?? ZERO_UUID,
      partitionData,
    }));
  }

  /** Where partitions have gone that are led here no more (KIP-951). */
  private learnLeaders(
    { responses, nodeEndpoints }: ProduceResponseData,
    names: ReadonlyMap<string, string>,
  ): void {
    const leaders = responses.flatMap((topic) =>
      topic.partitionResponses
        .filter(({ currentLeader }) => currentLeader.leaderId >= 0 && currentLeader.leaderEpoch >= 0)
        .map(({ index, currentLeader }) => ({
          topic: nameOf(topic, names),
          partition: index,
          leader: currentLeader.leaderId,
          leaderEpoch: currentLeader.leaderEpoch,
        })),
    );
    if (leaders.length === 0) return;
    const nodes = nodeEndpoints.map(({ nodeId, host, port, rack }) => ({ id: nodeId, host, port, rack }));
    this.options.cluster.learnLeaders(leaders, nodes);
  }
}

function nameOf(
  { name, topicId }: ProduceResponseData['responses'][number],
  names: ReadonlyMap<string, string>,
): string {
  return name !== '' ? name : (names.get(topicId) ?? topicId);
}

function outcomes(
  batches: readonly ProducerBatch[],
  { responses }: ProduceResponseData,
  names: ReadonlyMap<string, string>,
): readonly ProduceOutcome[] {
  const results = new Map<string, Map<number, PartitionResponse>>();
  for (const topic of responses) {
    const partitions = new Map(topic.partitionResponses.map((result) => [result.index, result]));
    results.set(nameOf(topic, names), partitions);
  }
  return batches.map((batch) => {
    const result = results.get(batch.topic)?.get(batch.partition);
    return result === undefined ? failed(missing(batch)) : outcomeOf(batch, result);
  });
}

function missing(batch: ProducerBatch): KafkaError {
  return new KafkaError('MALFORMED', `the answer does not mention ${batch.topic}-${batch.partition}`);
}

function failed(error: unknown): ProduceOutcome {
  const failure =
    error instanceof KafkaError
      ? error
      : new KafkaError('INVALID_ARGUMENT', error instanceof Error ? error.message : String(error), {
          cause: error,
        });
  const errorCode = failure.retriable ? ErrorCode.NETWORK_EXCEPTION : ErrorCode.UNKNOWN_SERVER_ERROR;
  return { ...UNKNOWN, errorCode, failure };
}

function outcomeOf(batch: ProducerBatch, result: PartitionResponse): ProduceOutcome {
  const { errorCode, baseOffset, logAppendTimeMs, logStartOffset, errorMessage } = result;
  const recordErrors = result.recordErrors.length === 0 ? NO_RECORD_ERRORS : errorsOfRecords(batch, result);
  return {
    errorCode,
    baseOffset,
    logAppendTimeMs,
    logStartOffset,
    errorMessage: errorMessage ?? null,
    recordErrors,
    failure: undefined,
  };
}

/** The records that are to blame, and for the others that they were in their company. */
function errorsOfRecords(batch: ProducerBatch, result: PartitionResponse): ReadonlyMap<number, Error> {
  const where = `${batch.topic}-${batch.partition}`;
  const { recordErrors, errorMessage } = result;
  // Which error a record has is told only when it is the only one.
  const code = recordErrors.length === 1 ? result.errorCode : ErrorCode.INVALID_RECORD;
  const errors = new Map<number, Error>();
  for (let index = 0; index < batch.count; index++) {
    const own = recordErrors.find(({ batchIndex }) => batchIndex === index);
    const text = own?.batchIndexErrorMessage ?? errorMessage ?? errorOf(result.errorCode).text;
    errors.set(
      index,
      own === undefined
        ? new KafkaError(errorOf(result.errorCode).name, `${where}: another record of the batch is invalid`)
        : new BrokerError(code, where, text),
    );
  }
  return errors;
}
