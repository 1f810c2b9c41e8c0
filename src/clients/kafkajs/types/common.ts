/** Types shared by the kafkajs producer, consumer and admin client. Int64 values are strings. */

import type { CompressionTypes, logLevel } from './constants.ts';
import type { logCreator } from './logging.ts';
import type { Untyped } from './loose.ts';
import type { Mechanism, SASLOptions } from './sasl.ts';

export interface RetryOptions {
  /** Maximum backoff. Default 30 s. */
  maxRetryTime?: number;
  /** Initial backoff. Default 300 ms. */
  initialRetryTime?: number;
  /** Random jitter, as a fraction of the backoff. Default 0.2. */
  factor?: number;
  /** The factor by which the backoff grows. Default 2. */
  multiplier?: number;
  /** Default 5. */
  retries?: number;
  restartOnFailure?: (error: Error) => Promise<boolean>;
}

export type ValueOf<T> = T[keyof T];

export type BrokersFunction = () => string[] | Promise<string[]>;

export interface ISocketFactoryArgs {
  host: string;
  port: number;
  ssl: object;
  onConnect: () => void;
}

export type ISocketFactory = (args: ISocketFactoryArgs) => Untyped;

export interface KafkaConfig {
  brokers: string[] | BrokersFunction;
  /** True, or options of Node's `tls.connect`. */
  ssl?: boolean | object;
  sasl?: SASLOptions | Mechanism;
  clientId?: string;
  connectionTimeout?: number;
  authenticationTimeout?: number;
  reauthenticationThreshold?: number;
  requestTimeout?: number;
  enforceRequestTimeout?: boolean;
  retry?: RetryOptions;
  /** Creates every connection, including TLS if `ssl` is set. */
  socketFactory?: ISocketFactory;
  logLevel?: logLevel;
  logCreator?: logCreator;
}

export interface IHeaders {
  [key: string]: Buffer | string | (Buffer | string)[] | undefined;
}

export interface Message {
  key?: Buffer | string | null;
  value: Buffer | string | null;
  partition?: number;
  headers?: IHeaders;
  /** Milliseconds since the epoch. */
  timestamp?: string;
}

export interface MessageSetEntry {
  key: Buffer | null;
  value: Buffer | null;
  timestamp: string;
  attributes: number;
  offset: string;
  size: number;
  headers?: never;
}

export interface RecordBatchEntry {
  key: Buffer | null;
  value: Buffer | null;
  timestamp: string;
  attributes: number;
  offset: string;
  headers: IHeaders;
  size?: never;
}

export type KafkaMessage = MessageSetEntry | RecordBatchEntry;

export type TopicPartition = { topic: string; partition: number };
export type TopicPartitionOffset = TopicPartition & { offset: string };
export type TopicPartitionOffsetAndMetadata = TopicPartitionOffset & { metadata?: string | null };
export type TopicPartitions = { topic: string; partitions: number[] };

export interface PartitionOffset {
  partition: number;
  offset: string;
}

export interface TopicOffsets {
  topic: string;
  partitions: PartitionOffset[];
}

export interface Offsets {
  topics: TopicOffsets[];
}

export type PartitionMetadata = {
  partitionErrorCode: number;
  partitionId: number;
  leader: number;
  replicas: number[];
  isr: number[];
  offlineReplicas?: number[];
};

export interface BrokerMetadata {
  brokers: Array<{ nodeId: number; host: string; port: number; rack?: string }>;
  topicMetadata: Array<{ topicErrorCode: number; topic: string; partitionMetadata: PartitionMetadata[] }>;
}

export interface InstrumentationEvent<T> {
  id: string;
  type: string;
  timestamp: number;
  payload: T;
}

export type RemoveInstrumentationEventListener<_T> = () => void;

export type ConnectEvent = InstrumentationEvent<null>;
export type DisconnectEvent = InstrumentationEvent<null>;

export interface RequestPayload {
  apiKey: number;
  apiName: string;
  apiVersion: number;
  broker: string;
  clientId: string;
  correlationId: number;
  createdAt: number;
  duration: number;
  pendingDuration: number;
  sentAt: number;
  size: number;
}

export type RequestEvent = InstrumentationEvent<RequestPayload>;
export type RequestTimeoutEvent = InstrumentationEvent<Omit<RequestPayload, 'duration' | 'size'>>;
export type RequestQueueSizeEvent = InstrumentationEvent<{
  broker: string;
  clientId: string;
  queueSize: number;
}>;

export interface ISerializer<T> {
  encode(value: T): Buffer;
  decode(buffer: Buffer): T | null;
}

/** All codecs are built in. Entries added to this table are ignored. */
export type CompressionCodecsTable = {
  [codec in Exclude<CompressionTypes, 0>]: () => unknown;
};
