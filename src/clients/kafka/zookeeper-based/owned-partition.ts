import type { MessageStream, StreamedPartition } from './message-stream.ts';

/** The state of a partition while a member owns it. */
export interface OwnedPartition extends StreamedPartition {
  readonly stream: MessageStream;
  /** The next offset to fetch; undefined until `autoOffsetReset` has resolved it. */
  fetchOffset: number | undefined;
  /** The offset stored in ZooKeeper. */
  committedOffset: number | undefined;
  isRevoked: boolean;
}
