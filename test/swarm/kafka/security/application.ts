import { pause } from '../../../../src/base/pause.ts';
import { KafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { ClientSecurity, SaslOptions } from '../../../../src/clients/kafka/security/security-options.ts';
import type { Env } from '../../../../src/env/env.ts';
import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import { PASSWORDS } from '../../../support/security/listener-users.ts';
import { InvariantViolation } from '../../invariant.ts';
import { ENTRIES } from '../movers/ledger.ts';
import { type SecurityShape, TRUSTED } from './setup.ts';

const NO_TIMEOUT = 0x7fff_ffff;

/**
 * A producer and a consumer of the user `alice`, whose credential and ACL never change: an authentication or authorization
 * error fails the run. Each record has the next number.
 */
export class Application {
  acknowledged = 0;
  consumed = 0;
  isOver = false;
  private readonly env: Env;
  private readonly options: ClientSecurity & { bootstrapServers: string[]; requestTimeoutMs: number };

  constructor(env: Env, bootstrapServers: string[], shape: SecurityShape) {
    this.env = env;
    const mechanism = shape.clientMechanism.toLowerCase();
    this.options = {
      bootstrapServers,
      requestTimeoutMs: 2000,
      ssl: shape.clientProtocol === 'SASL_SSL' && { ca: TRUSTED },
      sasl: { mechanism, username: 'alice', password: PASSWORDS.alice } as SaslOptions,
    };
  }

  async produce(random: SimRandom): Promise<void> {
    await using producer = new Producer(this.env, {
      ...this.options,
      allowAutoTopicCreation: false,
      deliveryTimeoutMs: NO_TIMEOUT,
      maxBlockMs: NO_TIMEOUT,
    });
    const meanPauseMs = 200 + random.below(500);
    while (!this.isOver) {
      const burst = Array.from({ length: 1 + random.below(8) }, (_, index) =>
        producer.send({ topic: ENTRIES, partition: 0, value: String(this.acknowledged + index) }),
      );
      await Promise.all(burst);
      this.acknowledged += burst.length;
      await pause(this.env.timers, random.between(0, 2 * meanPauseMs));
    }
  }

  /** Until it has read all that `producing` wrote. */
  async consume(producing: Promise<void>): Promise<void> {
    await using consumer = new Consumer(this.env, {
      ...this.options,
      autoOffsetReset: 'earliest',
      allowAutoCreateTopics: false,
      metadataMaxAgeMs: 5000,
    });
    consumer.assign([{ topic: ENTRIES, partition: 0 }]);
    let isProducing = true;
    const stop = (): void => {
      isProducing = false;
    };
    producing.then(stop, stop);
    while (isProducing || this.consumed < this.acknowledged) {
      const records = await consumer.poll({ timeoutMs: 500 }).catch((error: unknown) => {
        if (error instanceof KafkaError && error.retriable) return [];
        throw error;
      });
      for (const { value } of records) {
        const expected = String(this.consumed++);
        if (String(value) === expected) continue;
        const text = `record ${value} stands where ${expected} was written`;
        throw new InvariantViolation('acknowledged records are read once and in order', text);
      }
    }
  }
}
