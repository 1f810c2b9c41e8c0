import { pathToFileURL } from 'node:url';
import type { Toolbox } from '../../../tools/peers/toolbox.ts';

/** One value from each list of conditions. */
export type Cell = Readonly<Record<string, string>>;

/** What a user sees in one run of a cell. It is stored as JSON. A measure that a side cannot report is left out. */
export type Observation = Readonly<Record<string, unknown>>;

/** A build, or another product that a table can run. */
export interface Side {
  /** `working tree`, `release N`, or one of the table's peers. */
  readonly name: string;
  /** A built checkout. For a peer, it is the working tree. */
  readonly checkout: string;
  readonly toolbox: Toolbox;
}

/** Whether a value is worse than the other side's. */
export type Measure<T> = (value: T, other: T) => boolean;

export interface Table<C extends Cell = Cell, O extends Observation = Observation> {
  /** Also the name of its folder. A change in that folder, except in `table.ts`, discards the cached results. */
  readonly name: string;
  readonly shows: string;
  readonly conditions: { readonly [Name in keyof C]: readonly C[Name][] };
  /** Runs only enough cells to have each combination of this many conditions. Default: the whole product. */
  readonly combinations?: number;
  /** Cells that run in addition to those of `combinations`. */
  isEssential?(cell: C): boolean;
  /** The number of cells that `--quick` runs. */
  readonly sampleSize: number;
  /** The cells from which `--quick` takes its sample. Default: all. */
  isQuick?(cell: C): boolean;
  /** Cells wait for minutes, so all sides run at the same time, and only a cell that is worse is repeated. */
  readonly hasLongCells?: boolean;
  /** The number of cells that can run at a time, if they mostly wait. Default: 1. */
  readonly concurrency?: number;
  /** Further sides, which run after the last release. */
  readonly peers?: readonly string[];
  /**
   * The versions of the peers whose results do not depend on the working tree. Such a peer runs each cell only once,
   * and its results are cached like a release's.
   */
  readonly cachedPeers?: Readonly<Record<string, string>>;
  readonly measures: { readonly [Name in keyof O]: Measure<O[Name]> };
  /** What must hold in the first run of each cell, whatever the other sides do. */
  readonly targets?: Readonly<Record<string, (observed: O, cell: C) => boolean>>;
  /** Runs before the first cell. If it throws `Missing`, the table is skipped. */
  install?(toolbox: Toolbox): Promise<void>;
  /** False for a combination that cannot occur. */
  isPossible?(cell: C): boolean;
  /** `seed` is 1, and higher when a cell is repeated. Returns undefined for a cell that a peer does not run. */
  observe(cell: C, side: Side, seed: number): Promise<Partial<O> | undefined>;
  /** The reason why a measure has to be worse in this cell, such as a conflict with a more important one. */
  tradeOff?(cell: C, measure: keyof O, observed: { ours: O; theirs: O; side: string }): string | undefined;
}

/** Checks a table against its own types, and returns it with the runner's. */
export function defineTable<C extends Cell, O extends Observation>(table: Table<C, O>): Table {
  return table as unknown as Table;
}

/** The names of a list of conditions that is written as an object. */
export function namesOf<T extends object>(conditions: T): (keyof T & string)[] {
  return Object.keys(conditions) as (keyof T & string)[];
}

/** Imports a module of a side's build, such as `src/kafka/index.js`. */
export function importFrom<T>({ checkout }: Side, path: string): Promise<T> {
  return import(pathToFileURL(`${checkout}/dist/${path}`).href);
}

export const moreIsBetter: Measure<number | boolean> = (value, other) => value < other;

export const lessIsBetter: Measure<number | boolean> = (value, other) => value > other;

export function slowerByMoreThan(toleranceMs: number): Measure<number> {
  return (value, other) => value > other + toleranceMs;
}
