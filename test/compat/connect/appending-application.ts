import assert from 'node:assert/strict';
import type pg from 'pg';
import type { SimRandom } from '../../../src/env/sim/sim-random.ts';
import { until } from '../../../tools/until.ts';
import { captureSettings, putConnector, topicReader } from './capture-rig.ts';
import { sinkSettings } from './postgres-pipeline.ts';
import type { ReplicaRig } from './replica-rig.ts';

const TABLES = `
  CREATE TABLE payments (id integer PRIMARY KEY, number integer);
  CREATE TABLE outbox (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), number integer,
                       aggregatetype text DEFAULT 'payment', aggregateid text DEFAULT 'one', payload text)`;
/** The topic prefixes of the sources that capture `payments`: with replica mode, and without. */
const PREFIXES = ['shop', 'payments'];
const WAIT = { withinMs: 120_000, everyMs: 200 };

/** Inserts numbered rows into an outbox, and into a table with append-only copies, and migrates both. */
export class AppendingApplication {
  count = 0;
  private readonly rig: ReplicaRig;
  private readonly client: pg.Client;
  private readonly random: SimRandom;

  constructor(rig: ReplicaRig, client: pg.Client, random: SimRandom) {
    this.rig = rig;
    this.client = client;
    this.random = random;
  }

  async start(): Promise<void> {
    const { worker, postgres } = this.rig;
    await this.client.query(TABLES);
    while (this.count < 20) await this.write();
    await this.capture('payments', {});
    await this.capture('outbox', {
      transforms: 'outbox',
      'transforms.outbox.type': 'io.debezium.transforms.outbox.EventRouter',
      'value.converter': 'StringConverter',
    });
    await putConnector(worker, 'appended', {
      ...sinkSettings(postgres),
      topics: undefined,
      'topics.regex': '.*\\.public\\.payments',
      'collection.name.format': undefined,
      'insert.mode': 'insert',
      'primary.key.mode': 'none',
      'delete.enabled': 'false',
    });
  }

  async write(): Promise<void> {
    const number = ++this.count;
    await this.client.query(
      `INSERT INTO payments VALUES (${number}, ${number}); INSERT INTO outbox (number, payload) VALUES (${number}, '${number}')`,
    );
  }

  async migrate(): Promise<void> {
    const migrations = [
      `ADD c${this.count} timestamptz DEFAULT now()`,
      `ADD c${this.count} float8 NOT NULL DEFAULT random()`,
      'ALTER number TYPE bigint USING number + 0',
    ];
    const migration = migrations[this.random.below(migrations.length)];
    await this.client.query(`ALTER TABLE payments ${migration}; ALTER TABLE outbox ${migration}`);
  }

  /** Asserts that the outbox's topic and both copies have each row once. */
  async check(copy: pg.Client): Promise<void> {
    // Repeated rows would arrive before this one.
    await this.write();
    const expected = Array.from({ length: this.count }, (_, index) => index + 1);
    const hasEachOnce = async (what: string, read: () => Promise<number[]>): Promise<void> => {
      let numbers: number[] = [];
      const isComplete = async (): Promise<boolean> => {
        numbers = await read();
        return new Set(numbers).size === this.count;
      };
      await until(what, isComplete, WAIT).catch((error: unknown) =>
        assert.fail(`${error}: it lacks ${expected.filter((number) => !numbers.includes(number))}`),
      );
      const repeated = numbers.filter((number, index) => numbers.indexOf(number) !== index);
      assert.ok(repeated.length === 0, `${what} repeats ${repeated}`);
    };
    for (const prefix of PREFIXES) {
      const query = `SELECT number::int FROM ${prefix}_public_payments`;
      await hasEachOnce(`the append-only copy of ${prefix}`, async () =>
        (await copy.query(query)).rows.map(({ number }) => number),
      );
    }
    const consumer = topicReader(this.rig.bootstrap, ['outbox.event.payment']);
    const events: number[] = [];
    await hasEachOnce("the outbox's topic", async () => {
      for (const { value } of await consumer.poll({ timeoutMs: 200 })) events.push(Number(String(value)));
      return events;
    }).finally(() => consumer.close());
  }

  private capture(table: string, own: Readonly<Record<string, string>>): Promise<void> {
    const settings = captureSettings(this.rig.postgres, {
      'topic.prefix': table,
      'slot.name': table,
      'publication.name': table,
      'publication.autocreate.mode': 'filtered',
      'table.include.list': `public.${table}`,
      'status.update.interval.ms': '1000',
      ...own,
    });
    return putConnector(this.rig.worker, table, settings);
  }
}
