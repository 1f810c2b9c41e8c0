import { EventEmitter, once } from 'node:events';
import { connect } from 'node:net';
import type * as kafkajs from 'kafkajs';
import { describeError, type FaultStage, SHORT_RETRY, TOPIC } from './fault-stage.ts';

export const GROUP = 'billing';

/** Recovers, and records the offsets of {@link GROUP} under `committed`. */
export async function noteCommitted(stage: FaultStage): Promise<void> {
  await stage.recover();
  stage.note('committed', Object.values(await stage.cluster.group(GROUP).offsets()));
}

/** kafkajs takes the late `end` event of a closed socket for that of its next socket, and then fails or hangs. */
export const socketFactory: kafkajs.ISocketFactory = ({ host, port, onConnect }) => {
  const socket = connect({ host, port }, onConnect);
  socket.end = () => socket.destroy();
  return socket;
};

/** A consumer of {@link TOPIC} that records its messages, commits and crashes. */
export class ConsumerProgram {
  readonly consumer: kafkajs.Consumer;
  readonly handled: string[] = [];
  readonly crashes: string[] = [];
  private readonly stage: FaultStage;
  private readonly changes = new EventEmitter();
  private committedOffset = 0;
  private isRunAgain = false;
  private isFinished = false;

  constructor(
    stage: FaultStage,
    events: readonly string[] = [],
    config: Partial<kafkajs.ConsumerConfig> = {},
  ) {
    this.stage = stage;
    // A short rebalanceTimeout limits the wait for a member that could not leave.
    const timing = { maxWaitTimeInMs: 50, heartbeatInterval: 100, rebalanceTimeout: 2000 };
    // kafkajs would restart after a crash that overlaps the last disconnect.
    const retry = { ...SHORT_RETRY, restartOnFailure: async () => !this.isFinished };
    const consumer = stage.kafka({ socketFactory }).consumer({ groupId: GROUP, retry, ...timing, ...config });
    this.consumer = stage.track(consumer, events);
    consumer.on(consumer.events.CRASH, ({ payload }) => {
      const runsAgain =
        this.isRunAgain && !this.isFinished && payload.error.name === 'KafkaJSGroupCoordinatorNotFound';
      if (runsAgain) void this.run();
      this.crashes.push(
        `${describeError(payload.error)}, ${payload.restart || runsAgain ? 'restarts' : 'stops'}`,
      );
      this.changes.emit('change');
    });
    consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => {
      this.committedOffset = Number(payload.topics[0]?.partitions[0]?.offset);
      this.changes.emit('change');
    });
  }

  /** kafkajs stops for good if a coordinator lookup fails, which depends on timing while it reconnects. */
  runAgainWithoutCoordinator(): this {
    this.isRunAgain = true;
    return this;
  }

  async subscribe(): Promise<void> {
    await this.consumer.connect();
    await this.consumer.subscribe({ topic: TOPIC, fromBeginning: true });
  }

  /** A message counts as handled when `config.eachMessage` has returned. */
  run(config: kafkajs.ConsumerRunConfig = {}): Promise<void> {
    return this.consumer.run({
      ...config,
      eachMessage: async (payload) => {
        await config.eachMessage?.(payload);
        this.handled.push(String(payload.message.value));
        this.changes.emit('change');
      },
    });
  }

  /** Writes the message `a`, subscribes and runs. */
  async start(config: kafkajs.ConsumerRunConfig = {}): Promise<void> {
    await this.stage.cluster.topic(TOPIC).produce('a');
    await this.subscribe();
    await this.run(config);
  }

  async until(isMet: () => boolean): Promise<void> {
    while (!isMet()) await once(this.changes, 'change');
  }

  /** Waits for the commit of this offset, or for a crash without a restart. */
  reach(offset: number): Promise<void> {
    return this.stage.step(`offset ${offset}`, () =>
      this.until(
        () => this.committedOffset >= offset || this.crashes.some((crash) => crash.endsWith('stops')),
      ),
    );
  }

  /** Writes the message `b`, and waits for its commit. */
  async consumeSecond(): Promise<void> {
    await this.stage.cluster.topic(TOPIC).produce('b');
    await this.reach(2);
  }

  /** Disconnects, and records the results. The number of crashes during an outage depends on timing. */
  async finish({ notesCrashes = true } = {}): Promise<void> {
    this.isFinished = true;
    await this.stage.step('last disconnect', () => this.consumer.disconnect());
    this.stage.note('handled', this.handled);
    if (notesCrashes) this.stage.note('crashes', this.crashes);
    await noteCommitted(this.stage);
  }
}
