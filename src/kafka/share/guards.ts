/** Rules of delivery to share groups. A test takes one out to show what it is for, everybody else has them all. */
export interface ShareGuards {
  /** A record that is acquired is given to nobody else while its lock holds. */
  readonly locksAcquiredRecords: boolean;
  /** The start offset passes only records that are done with, not all that lie below an accepted one. */
  readonly keepsUnfinishedRecords: boolean;
}

export const SHARE_GUARDS: ShareGuards = {
  locksAcquiredRecords: true,
  keepsUnfinishedRecords: true,
};
