import type { MessageStream, StreamedPartition } from './message-stream.ts';

/** A partition that a member has claimed, for as long as it keeps it. */
export interface OwnedPartition extends StreamedPartition {
  readonly stream: MessageStream;
  /** What is fetched next; undefined while it has to be looked up by `autoOffsetReset`. */
  fetchOffset: number | undefined;
  /** What ZooKeeper has. */
  committedOffset: number | undefined;
  isRevoked: boolean;
}
