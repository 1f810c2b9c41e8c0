import assert from 'node:assert/strict';
import type { Cluster, RequestOptions, Target } from '../../../../src/clients/kafka/cluster/cluster.ts';
import { KafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import { AuthenticationError } from '../../../../src/clients/kafka/network/authentication-error.ts';
import type { Env } from '../../../../src/env/env.ts';
import type { Timer } from '../../../../src/env/timers.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { defaultOf } from '../../../../src/wire/kafka/schema/defaults.ts';
import type { FieldType } from '../../../../src/wire/kafka/schema/field.ts';
import type { Infer, Message } from '../../../../src/wire/kafka/schema/message.ts';
import { settle } from '../../settle.ts';
import { VirtualTime } from '../../virtual-time.ts';
import { Metadata, Produce } from '../pairs.ts';

/** Omitted fields, at any depth, get the defaults of the schema. */
export type Sparse<T> = T extends Buffer ? T : { readonly [K in keyof T]?: Sparse<T[K]> };

export interface Api<Q extends Message = Message, R extends Message = Message> {
  readonly request: Q;
  readonly response: R;
}

interface PendingRequest<Q extends Message = Message, R extends Message = Message> {
  readonly name: string;
  readonly target: Target;
  readonly version: number;
  readonly body: Infer<Q>;
  /** An error stands for a request without a response. Resolves when the client has reacted. */
  respond(response?: Sparse<Infer<R>> | Error): Promise<void>;
}

interface Topic {
  topicId: string;
  leaders: number[];
  leaderEpoch: number;
  errorCode?: number;
  isInternal?: boolean;
}

export const TOPIC_IDS = {
  t: 'AAAAAAAAAAAAAAAAAAAAAQ',
  u: 'AAAAAAAAAAAAAAAAAAAAAg',
  other: 'AAAAAAAAAAAAAAAAAAAAAw',
};
export const BOOTSTRAP = { bootstrapServers: 'broker-1:9092' };
export const DISCONNECTED = new KafkaError('DISCONNECTED', 'connection lost', { retriable: true });
export const MALFORMED = new KafkaError('MALFORMED', 'unreadable response');
export const LOGIN_REFUSED = new AuthenticationError(
  'SASL_AUTHENTICATION_FAILED',
  'broker-1',
  'wrong password',
);

function withDefaults(type: FieldType, value: unknown): unknown {
  if (typeof type === 'string' || value === null) return value;
  if (type.kind === 'array') return (value as unknown[]).map((one) => withDefaults(type.of, one));
  const entries = Object.entries(type.fields).map(([name, field]) => {
    const given = (value as Record<string, unknown>)[name];
    const { shared, make } = defaultOf(field);
    return [name, given === undefined ? (make?.() ?? shared) : withDefaults(field.type, given)];
  });
  return Object.fromEntries(entries);
}

class SteppedTime extends VirtualTime {
  readonly dueMs = new Set<number>();

  override after(delayMs: number, action: () => void): Timer {
    assert.ok(Number.isFinite(delayMs), `a timer has the delay ${delayMs}`);
    this.dueMs.add(this.monotonicMs() + Math.max(0, delayMs));
    return super.after(delayMs, action);
  }
}

/**
 * Replaces the connections of a client's `Cluster`. Each request waits until the test responds, in any order. Only
 * Metadata requests get an automatic response. Backoffs have no jitter: 100, 200, 400, 800 and then 1000 ms.
 */
export class ManualBrokers {
  readonly time = new SteppedTime();
  readonly env: Env;
  readonly warnings: string[] = [];
  readonly infos: string[] = [];
  readonly topics: Record<string, Topic> & Record<'t' | 'u', Topic> = {
    t: { topicId: TOPIC_IDS.t, leaders: [1, 1, 2], leaderEpoch: 0 },
    u: { topicId: TOPIC_IDS.u, leaders: [1], leaderEpoch: 0 },
  };
  readonly maxVersions = new Map<Message, number>();
  /** The topics of each Metadata request, such as `t,u` or `all`. */
  readonly lookups: string[] = [];
  /** The connections that a producer has requested. */
  readonly connections: { isOpen: boolean }[] = [];
  holdsMetadata = false;
  transactionVersion = 0;
  onConnect: () => Promise<void> = async () => {};
  private readonly requests: PendingRequest[] = [];

  constructor() {
    const { time, warnings, infos } = this;
    const log = {
      debug: () => {},
      info: (text: string) => void infos.push(text),
      warn: (text: string) => void warnings.push(text),
    };
    const random = { float: () => 0.5, below: () => 0, bytes: (length: number) => Buffer.alloc(length, 1) };
    // Without a network or a disk.
    this.env = { clock: time, timers: time, log, random } as unknown as Env;
  }

  /** The APIs of the requests that wait for a response, oldest first. */
  get waiting(): string[] {
    return this.requests.map(({ name }) => name.replace('Request', ''));
  }

  all<Q extends Message, R extends Message>({ request }: Api<Q, R>): PendingRequest<Q, R>[] {
    return this.requests.filter(({ name }) => name === request.name) as PendingRequest<Q, R>[];
  }

  next<Q extends Message, R extends Message>(api: Api<Q, R>, index = 0): PendingRequest<Q, R> {
    return this.all(api)[index] ?? assert.fail(`no ${api.request.name} among [${this.waiting}]`);
  }

  /** Advances the time, and runs the promise callbacks between timers. */
  async advance(ms = 0): Promise<void> {
    const { time } = this;
    const endMs = time.monotonicMs() + ms;
    for (;;) {
      await settle();
      const nextMs = Math.min(...time.dueMs);
      if (nextMs > endMs) break;
      time.dueMs.delete(nextMs);
      time.advance(Math.max(0, nextMs - time.monotonicMs()));
    }
    time.advance(endMs - time.monotonicMs());
    this.checkInvariants();
  }

  /** Runs whenever the client has finished reacting. */
  protected checkInvariants(): void {}

  /** Asserts that the next request of an API is sent after exactly this time. */
  async expectAfter(ms: number, api: Api): Promise<void> {
    await this.advance(ms - 1);
    assert.equal(this.all(api).length, 0, `${api.request.name} was sent before ${ms} ms`);
    await this.advance(1);
    this.next(api);
  }

  metadata(names = Object.keys(this.topics)): Sparse<Infer<typeof Metadata.response>> {
    const brokers = [0, 1, 2].map((nodeId) => ({
      nodeId,
      host: `broker-${nodeId}`,
      port: 9092,
      rack: `rack-${nodeId}`,
    }));
    const topics = names.map((name) => {
      const topic = this.topics[name];
      if (topic === undefined) return { name, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION };
      const { leaders, leaderEpoch, ...rest } = topic;
      const partitions = leaders.map((leaderId, partitionIndex) => ({
        partitionIndex,
        leaderId,
        leaderEpoch,
        replicaNodes: [leaderId],
      }));
      return { name, partitions, ...rest };
    });
    return { brokers, topics };
  }

  protected readonly highest = (
    request: Message,
    { min, max }: NonNullable<RequestOptions['versions']> = request.versions,
  ): number => {
    const version = Math.min(max, this.maxVersions.get(request) ?? max);
    if (version < min) throw new KafkaError('UNSUPPORTED', `${request.name} is not served`);
    return version;
  };

  protected attach(cluster: Cluster): Cluster {
    const { highest } = this;
    return Object.assign(cluster, {
      finalizedFeature: () => this.transactionVersion,
      ask: async (target: Target, api: Api, body: unknown, options: RequestOptions = {}) => {
        const version = highest(api.request, options.versions);
        const draft = typeof body === 'function' ? body(version) : body;
        return { version, response: await this.receive(target, api, version, draft) };
      },
      connectTo: async (nodeId: number) => {
        const connection = {
          isOpen: true,
          request: (api: Api, version: number, draft: unknown) => this.receive(nodeId, api, version, draft),
          send: (_: Message, version: number, draft: unknown) =>
            void this.receive(nodeId, Produce, version, draft),
        };
        this.connections.push(connection);
        await this.onConnect();
        return { connection, versions: { highest } };
      },
    });
  }

  protected async receive(
    target: Target,
    { request, response }: Api,
    version: number,
    draft: unknown,
  ): Promise<unknown> {
    const body = request.at(version).decode(request.at(version).encode(draft));
    const type = { kind: 'struct', fields: response.fields } as const;
    if (request === Metadata.request) {
      const names = (body as Infer<typeof Metadata.request>).topics?.map(({ name }) => `${name}`);
      this.lookups.push(names?.join() ?? 'all');
      if (!this.holdsMetadata) return withDefaults(type, this.metadata(names));
    }
    return new Promise((resolve, reject) => {
      const respond = (given: unknown = {}): Promise<void> => {
        this.requests.splice(this.requests.indexOf(pending), 1);
        if (given instanceof Error) reject(given);
        else resolve(withDefaults(type, given));
        return this.advance();
      };
      const pending = { name: request.name, target, version, body, respond };
      this.requests.push(pending);
    });
  }
}
