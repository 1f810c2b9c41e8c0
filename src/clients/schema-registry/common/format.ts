import type { ByteReader } from '../../../base/byte-reader.ts';
import type { ByteWriter } from '../../../base/byte-writer.ts';

/** The text of a schema that another refers to, and the name by which it does. */
export interface Source {
  readonly name: string;
  readonly text: string;
}

export interface FormatOptions {
  readonly message?: string | undefined;
  readonly validate?: boolean | undefined;
}

/** What stands behind the id in the records of one schema. Each call throws for what does not fit. */
export interface Format {
  /** The full names of what a record may be; the first is what it is unless another is said. */
  readonly names: readonly string[];
  read(reader: ByteReader, options: FormatOptions): { name: string | undefined; value: unknown };
  readJson(reader: ByteReader, options: FormatOptions): { name: string | undefined; json: string };
  write(writer: ByteWriter, value: unknown, options: FormatOptions): void;
  writeJson(writer: ByteWriter, json: string, options: FormatOptions): void;
}

/** In `referred` each stands behind those that it needs. */
export type Compile = (text: string, referred: readonly Source[], maxValues: number) => Format;

/** What one record may cost. Its length is no bound: an element may take no byte at all, and a type may hold another twice. */
export class Budget {
  private readonly max: number;
  private left = 0;

  constructor(max: number) {
    this.max = max;
  }

  renew(): void {
    this.left = this.max;
  }

  spend(values: number): void {
    this.left -= values;
    if (this.left < 0) throw new Error(`it takes more than ${this.max} values (maxValues)`);
  }
}
