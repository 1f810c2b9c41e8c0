import type { FileSlice } from './file-slices.ts';

/** What a reader may hold on to until its answer has left. Whoever made it lets all of that go again. */
export interface ReadRoom {
  /** Whether so many bytes more may be read into memory; what is refused stays in its file. */
  take(bytes: number): boolean;
  /** Whether so many committed bytes had better go from their file to the reader, without passing through this process. */
  prefersFile?(bytes: number, otherwise: 'read' | 'in memory'): boolean;
  keep(slice: FileSlice): void;
  /** Nothing of what was read is needed: it will be read anew. */
  clear(): void;
}
