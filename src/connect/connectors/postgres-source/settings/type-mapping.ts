import type { Schema } from '../../../core/record.ts';

/** A PostgreSQL type. A domain is described by its base type. */
export interface ColumnType {
  readonly name: string;
  /** PostgreSQL's type modifier (length, precision and scale), or -1. */
  readonly modifier: number;
  /** The values of an enum. */
  readonly labels?: readonly string[];
  /** The element type of an array. */
  readonly element?: ColumnType;
}

/** How Debezium represents a PostgreSQL type. */
export interface TypeMapping {
  readonly schema: Schema;
  /** Converts PostgreSQL's text output. */
  parse(text: string): unknown;
  /** The text that replaces a missing value of a required column. */
  readonly zero: string;
  /** What separates the elements of an array, if not a comma. */
  readonly delimiter?: string;
}
