import type { ApiName } from '../../wire/kafka/apis.ts';
import type { Sender } from '../requests/request-filter.ts';

/** `unanswered`: none is wanted (acks=0). `cut`: the connection was closed in the place of an answer. */
export type Outcome = 'answered' | 'waiting' | 'unanswered' | 'cut';

/** What a broker has made of a request, which faults may have made other than what its client asked and heard. */
export interface Done {
  /** Counts up in the order in which brokers took requests up. */
  readonly order: number;
  readonly atMs: number;
  /** Undefined where it is the client's. */
  readonly request: Buffer | undefined;
  response: Buffer | undefined;
  /** The topics that it names, with how many partitions each had. */
  readonly topics: readonly (readonly [name: string, partitions: number])[];
}

/** A request and its answer, as bodies of Kafka's protocol: they are decoded for who looks. */
export interface Recorded {
  readonly api: ApiName;
  readonly version: number;
  readonly broker: number;
  readonly clientId: string;
  readonly from: Sender;
  readonly atMs: number;
  /** Undefined where a file has left it out. */
  readonly request: Buffer | undefined;
  response: Buffer | undefined;
  outcome: Outcome;
  /** Only of what can be replayed. */
  done: Done | undefined;
}

export interface Recording {
  readonly requests: readonly Recorded[];
  /** By id. */
  readonly topicNames: ReadonlyMap<string, string>;
  /** So many of the oldest have made room for others. */
  readonly dropped: number;
}

export const REPLAYED: ReadonlySet<ApiName> = new Set<ApiName>([
  'CreateTopics',
  'CreatePartitions',
  'DeleteTopics',
  'AlterConfigs',
  'IncrementalAlterConfigs',
  'Produce',
  'InitProducerId',
  'EndTxn',
  'TxnOffsetCommit',
  'OffsetCommit',
]);
