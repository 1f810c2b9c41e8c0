import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { SimHost } from '../../../src/env/sim/sim-host.ts';
import { APACHE_DURABILITY } from '../../../src/kafka/config/apache-defaults.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import {
  append,
  BrokerSimulation,
  countNumbers,
  createTopic,
  NumberWriter,
} from '../../support/kafka/broker-simulation.ts';
import { InitProducerId } from '../../support/kafka/pairs.ts';
import { RUNS_ALL_SEEDS, sweep } from '../../support/seeds.ts';

const LIVES = 4;
const SEEDS = sweep([1, 2, 3, 4, 5]);

interface Story {
  readonly settings?: Readonly<Record<string, string>>;
  /** How the broker's host goes down. */
  readonly fall: (host: SimHost) => void;
  /** Whether acknowledged records must survive. */
  readonly keepsAcknowledged: boolean;
}

interface Outcome {
  acknowledged: number;
  /** Records that were acknowledged and then lost. */
  lost: number;
  digest: number;
}

/** The broker crashes during writes and restarts, several times. */
async function tell(seed: number, { settings, fall, keepsAcknowledged }: Story): Promise<Outcome> {
  const cluster = new BrokerSimulation(seed, settings);
  const { sim, host } = cluster;
  let acknowledged = 0;
  let lost = 0;
  await cluster.run(async ({ clusterId }) => {
    const setup = await cluster.connect();
    await createTopic(setup);
    let epoch = await cluster.leaderEpoch(setup);
    let first = 0;
    for (let life = 1; life < LIVES; life++) {
      const writer = new NumberWriter(await cluster.connect(), sim, first);
      const writing = writer.run();
      await sim.advance(20 + sim.random.below(300));
      fall(host);
      await writing;
      acknowledged += writer.acknowledged - first;

      host.restart();
      const broker = await cluster.startBroker();
      assert.equal(broker.clusterId, clusterId);
      const reader = await cluster.connect();
      const newEpoch = await cluster.leaderEpoch(reader);
      // No other broker could lead in between, so the epoch may stay the same.
      assert.ok(newEpoch >= epoch, `seed ${seed}: leader epoch ${newEpoch} after ${epoch}`);
      epoch = newEpoch;
      const count = await countNumbers(reader, epoch);
      assert.ok(count <= writer.sent, `seed ${seed}: ${count} records, ${writer.sent} were sent`);
      if (keepsAcknowledged) {
        const least = writer.acknowledged;
        assert.ok(count >= least, `seed ${seed}: ${count} records, ${least} were acknowledged`);
      }
      lost += Math.max(0, writer.acknowledged - count);
      first = count;
      reader.destroy();
    }
  });
  return { acknowledged, lost, digest: sim.traceDigest };
}

async function tellAll(story: Story): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const seed of SEEDS) outcomes.push(await tell(seed, story));
  for (const { acknowledged } of outcomes) assert.ok(acknowledged > 0, 'nothing was acknowledged');
  return outcomes;
}

describe('a broker that crashes during writes', () => {
  it('has every acknowledged record after its process was killed', async () => {
    await tellAll({ fall: (host) => host.kill(), keepsAcknowledged: true });
  });

  it('has every acknowledged record after a power loss', async () => {
    await tellAll({
      fall: (host) => host.crash(),
      keepsAcknowledged: true,
    });
  });

  it('has a beginning of what was written, and continues from there, after a power loss without flushes', async () => {
    const outcomes = await tellAll({
      settings: APACHE_DURABILITY,
      fall: (host) => host.crash(),
      keepsAcknowledged: false,
    });

    if (!RUNS_ALL_SEEDS) return;
    assert.ok(
      outcomes.some(({ lost }) => lost > 0),
      'no power loss took anything: the simulated disk forgets too little',
    );
  });

  it('does the same events in the same order for the same seed', async () => {
    const story: Story = {
      settings: APACHE_DURABILITY,
      fall: (host) => host.crash(),
      keepsAcknowledged: false,
    };

    assert.deepEqual(await tell(6, story), await tell(6, story));
  });

  it('knows an idempotent batch that was acknowledged before its process was killed', async () => {
    const cluster = new BrokerSimulation(7);
    await cluster.run(async () => {
      const before = await cluster.connect();
      await createTopic(before);
      await cluster.leaderEpoch(before);
      const { errorCode, producerId, producerEpoch } = await before.call(InitProducerId, 4, {
        transactionalId: null,
        transactionTimeoutMs: 60_000,
      });
      assert.equal(errorCode, ErrorCode.NONE);
      const batch = (first: number) =>
        buildBatch(
          [first, first + 1].map((number) => ({
            // The age of a producer is that of its last record.
            timestamp: cluster.sim.epochMs + number,
            key: null,
            value: Buffer.from(String(number)),
          })),
          { producerId, producerEpoch, baseSequence: first },
        );
      assert.deepEqual(await append(before, batch(0)), { errorCode: ErrorCode.NONE, baseOffset: 0 });
      assert.deepEqual(await append(before, batch(2)), { errorCode: ErrorCode.NONE, baseOffset: 2 });

      cluster.host.kill();
      cluster.host.restart();
      await cluster.startBroker();

      const after = await cluster.connect();
      const leaderEpoch = await cluster.leaderEpoch(after);
      assert.deepEqual(await append(after, batch(2)), { errorCode: ErrorCode.NONE, baseOffset: 2 }, 'again');
      assert.equal((await append(after, batch(6))).errorCode, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
      assert.deepEqual(await append(after, batch(4)), { errorCode: ErrorCode.NONE, baseOffset: 4 });
      assert.equal(await countNumbers(after, leaderEpoch), 6);
    });
  });
});

describe('a batch that is resent after hundreds of later ones', () => {
  it('gets a response with its offset, also after a kill, and one that was never written is refused', async () => {
    const cluster = new BrokerSimulation(8);
    await cluster.run(async () => {
      let client = await cluster.connect();
      await createTopic(client);
      await cluster.leaderEpoch(client);
      // The batch with sequence 0 never arrives. An unknown producer may start at any sequence.
      const batch = (baseSequence: number, value = String(baseSequence - 1)) =>
        buildBatch([{ timestamp: cluster.sim.epochMs, key: null, value: Buffer.from(value) }], {
          producerId: 7n,
          producerEpoch: 0,
          baseSequence,
        });
      for (let sequence = 1; sequence <= 300; sequence++) await append(client, batch(sequence));
      const check = async (): Promise<void> => {
        const leaderEpoch = await cluster.leaderEpoch(client);
        for (const sequence of [1, 87, 236, 237, 270]) {
          assert.deepEqual(await append(client, batch(sequence)), {
            errorCode: ErrorCode.NONE,
            baseOffset: sequence - 1,
          });
        }
        for (const other of [batch(0), batch(87, 'other')]) {
          assert.equal((await append(client, other)).errorCode, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        }
        assert.equal(await countNumbers(client, leaderEpoch), 300);
      };
      await check();
      cluster.host.kill();
      cluster.host.restart();
      await cluster.startBroker();
      client = await cluster.connect();
      await check();
    });
  });
});
