import type { ByteReader } from '../../../base/byte-reader.ts';
import type { ByteWriter } from '../../../base/byte-writer.ts';
import { ZooKeeperError } from './zookeeper-error.ts';

/** One operation: how to encode its request and decode its response. */
export interface Operation<T> {
  type: number;
  write?: (writer: ByteWriter) => void;
  /** Decodes the response. If it throws a ZooKeeperError, the operation rejects with that error. */
  read: (body: ByteReader) => T;
  /** The result for NONODE, if the operation does not treat that as a failure. */
  absent?: { value: T };
  /** Called when the response arrives, before any later event. `errorCode` is 0 on success. */
  onReply?: (errorCode: number) => void;
}

/** Resolves with the value or rejects with a ZooKeeperError. Other errors propagate. */
export function settle<T>(
  read: () => T,
  resolve: (value: T) => void,
  reject: (error: ZooKeeperError) => void,
): void {
  try {
    resolve(read());
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error;
    reject(error);
  }
}
