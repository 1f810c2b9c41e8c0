import type { ByteReader } from '../../../base/byte-reader.ts';
import type { ByteWriter } from '../../../base/byte-writer.ts';

/** One operation: what is sent, and what its answer means. */
export interface Operation<T> {
  type: number;
  write?: (writer: ByteWriter) => void;
  /** Reads the answer; a ZooKeeperError that it throws is the outcome. */
  read: (body: ByteReader) => T;
  /** The outcome when there is no such node, where that is no failure. */
  absent?: { value: T };
  /** Runs with the answer, before any event that follows it; `errorCode` 0 for success. */
  onReply?: (errorCode: number) => void;
}
