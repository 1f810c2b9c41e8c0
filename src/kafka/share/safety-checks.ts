/** Rules of delivery to share groups. A test takes one out to show what it is for, everybody else has them all. */
export interface ShareGuards {
  /** A record that is acquired is given to nobody else while its lock holds. */
  readonly locksAcquiredRecords: boolean;
  /** The start offset passes only records that are done with, not all that lie below an accepted one. */
  readonly keepsUnfinishedRecords: boolean;
  /** An acknowledgement is answered when the state's coordinator has it. */
  readonly answersWhenDurable: boolean;
  /** A record that has failed `share.delivery.count.limit` times is delivered no more. */
  readonly limitsDeliveries: boolean;
  /** Records of aborted transactions are kept from groups that read what is committed. */
  readonly passesOverAborted: boolean;
}

export const SHARE_GUARDS: ShareGuards = {
  locksAcquiredRecords: true,
  keepsUnfinishedRecords: true,
  answersWhenDurable: true,
  limitsDeliveries: true,
  passesOverAborted: true,
};
