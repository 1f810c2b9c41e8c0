import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import { causeOf } from '../postgres/connection.ts';
import type { Projection } from './tables.ts';

const CHUNK_ROWS = 10_000;

/** Fixes the text formats, for one transaction, because a pooler may share the session. A policy that hides rows is an error. */
const BEGIN = `BEGIN ISOLATION LEVEL READ COMMITTED, READ ONLY; SET LOCAL search_path = pg_catalog; SET LOCAL DateStyle = ISO;
  SET LOCAL TimeZone = UTC; SET LOCAL IntervalStyle = iso_8601; SET LOCAL extra_float_digits = 3; SET LOCAL bytea_output = hex;
  SET LOCAL lc_monetary = 'C'; SET LOCAL row_security = off; SET LOCAL lock_timeout = '30s'; SET LOCAL statement_timeout = 0;
  SET LOCAL idle_in_transaction_session_timeout = 0`;

export interface RowDigest {
  /** A JSON array with the text of each key column. Without a key, the hash. */
  readonly key: Buffer;
  readonly hash: Buffer;
}

/** Reads the keys and hashes of a table's rows in chunks. They are sorted as bytes, because collations and key types can differ. */
export class RowCursor {
  /** The number of rows that have been passed. */
  count = 0;
  private readonly client: PostgresClient;
  private readonly side: string;
  private rows: RowDigest[] = [];
  private index = 0;

  constructor(client: PostgresClient, side: string) {
    this.client = client;
    this.side = side;
  }

  /** Undefined after the last row. */
  get row(): RowDigest | undefined {
    return this.rows[this.index];
  }

  async open({ from, key, values }: Projection): Promise<void> {
    const hash = `sha256(convert_to(ROW(${values.join()})::text, 'UTF8'))`;
    const texts = key.map((column) => `concat(${column})`);
    const order = key.length === 0 ? hash : `convert_to(to_json(ARRAY[${texts.join()}])::text, 'UTF8')`;
    await this.query(
      `${BEGIN}; DECLARE digests NO SCROLL CURSOR FOR SELECT ${order} AS key, ${hash} AS hash FROM ${from} ORDER BY 1, 2`,
    );
    await this.fetch();
  }

  async next(): Promise<void> {
    this.count++;
    if (++this.index === CHUNK_ROWS) await this.fetch();
  }

  async close(): Promise<void> {
    await this.query('ROLLBACK');
  }

  private async fetch(): Promise<void> {
    this.rows = await this.query(`FETCH ${CHUNK_ROWS} FROM digests`);
    this.index = 0;
  }

  private async query(text: string): Promise<RowDigest[]> {
    try {
      return (await this.client.query<RowDigest>(text)).rows;
    } catch (cause) {
      throw new Error(`cannot read the ${this.side}: ${causeOf(cause)}`, { cause });
    }
  }
}
