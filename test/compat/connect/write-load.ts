import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { SimRandom } from '../../../src/env/sim/sim-random.ts';
import type { Postgres } from '../../../tools/peers/postgres.ts';
import type { KeyAndValue } from '../exactly-once/stage.ts';

interface Change {
  readonly op: string;
  readonly id: number;
  /** The position in the history of all changes. Absent for a delete. */
  readonly version: number | undefined;
}

const INITIAL_ROWS = 2000;
/** Few enough that a batch has several changes of one key. */
const CHANGED_KEYS = 60;
/** Too large for the row, so that updates have Debezium's placeholder. */
const LARGE = `(SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 100))`;

/** Changes the table `accounts` in small transactions, and records each change. */
export class WriteLoad {
  readonly history: Change[] = [];
  /** The highest version that is committed. */
  committed = 0;
  private isStopped = false;
  private running: Promise<void> | undefined;

  async start(postgres: Postgres, random: SimRandom): Promise<void> {
    await postgres.query(`
      CREATE TABLE accounts (id int PRIMARY KEY, version int NOT NULL, amount numeric(12, 2), at timestamptz, note text);
      INSERT INTO accounts SELECT id, id, id / 7.0, now(), CASE WHEN id < ${CHANGED_KEYS} THEN ${LARGE} END
        FROM generate_series(0, ${INITIAL_ROWS - 1}) id`);
    for (let id = 0; id < INITIAL_ROWS; id++) this.history.push({ op: 'c', id, version: id });
    this.running = this.write(postgres, random);
    // `stop` reports the failure.
    this.running.catch(() => undefined);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.running;
  }

  private async write(postgres: Postgres, random: SimRandom): Promise<void> {
    const client = await postgres.connect();
    const deleted = new Set<number>();
    const change = (id: number, mayDelete: boolean): string => {
      const version = this.history.length;
      const op =
        deleted.delete(id) || id >= INITIAL_ROWS ? 'c' : mayDelete && random.below(5) === 0 ? 'd' : 'u';
      this.history.push({ op, id, version: op === 'd' ? undefined : version });
      if (op === 'c')
        return `INSERT INTO accounts VALUES (${id}, ${version}, -0.05, now(), ${id < CHANGED_KEYS ? LARGE : "'it''s'"})`;
      if (op === 'u')
        return `UPDATE accounts SET version = ${version}, amount = amount + 1.01, at = now() WHERE id = ${id}`;
      deleted.add(id);
      return `DELETE FROM accounts WHERE id = ${id}`;
    };
    try {
      while (!this.isStopped) {
        const statements = Array.from({ length: random.below(5) }, () =>
          change(random.below(CHANGED_KEYS), true),
        );
        // A row that never changes again, so that no later change hides its loss.
        statements.push(change(this.history.length, false));
        await client.query(statements.join(';'));
        this.committed = this.history.length - 1;
        await delay(100);
      }
    } finally {
      await client.end();
    }
  }

  /**
   * Fails unless the records have each change after one point of the history once, and every row. A resumed snapshot runs beside
   * the stream, so each of its rows must have the version of its place in the topic.
   */
  verify(records: readonly KeyAndValue[]): string {
    const events = records
      .filter(({ value }) => value !== 'null')
      .map(({ value }): Change => {
        const { op, before, after } = JSON.parse(value).payload;
        return { op, id: (after ?? before).id, version: after?.version };
      });
    const streamed = events.filter(({ op }) => op !== 'r');
    const start = this.history.length - streamed.length;
    const byKey = (changes: readonly Change[]): string[] =>
      changes.toSorted((a, b) => a.id - b.id).map(({ op, id, version }) => `${id} ${op} ${version}`);
    const [actual, expected] = [byKey(streamed), byKey(this.history.slice(start))];
    const at = expected.findIndex((line, index) => line !== actual[index]);
    assert.equal(at, -1, `expected ${expected.slice(at, at + 5)} but read ${actual.slice(at, at + 5)}`);
    const versions = new Map(this.history.slice(0, start).map(({ id, version }) => [id, version]));
    const unseen = new Set([...versions].flatMap(([id, version]) => (version === undefined ? [] : id)));
    for (const { op, id, version } of events) {
      if (op === 'r')
        assert.equal(version, versions.get(id), `the snapshot has another version of row ${id}`);
      versions.set(id, version);
      unseen.delete(id);
    }
    assert.deepEqual([...unseen], [], 'rows without an event');
    assert.equal(
      records.length - events.length,
      events.filter(({ op }) => op === 'd').length,
      'one tombstone per delete',
    );
    assert.ok(start > INITIAL_ROWS, 'the snapshot was not taken under load');
    return `${events.length - streamed.length} snapshot rows, and ${streamed.length} changes once each`;
  }
}
