/** Safety checks of share group delivery. Only tests disable one, to show that it is needed. */
export interface ShareSafetyChecks {
  /** An acquired record goes to no other member while its lock is held. */
  readonly locksAcquiredRecords: boolean;
  /** The start offset advances only past finished records, not to the highest accepted one. */
  readonly keepsUnfinishedRecords: boolean;
  /** An acknowledgement succeeds only once the share coordinator has stored it. */
  readonly answersWhenDurable: boolean;
  /** A record that has failed `share.delivery.count.limit` times is not delivered again. */
  readonly limitsDeliveries: boolean;
  /** Records of aborted transactions are not delivered to read_committed groups. */
  readonly passesOverAborted: boolean;
}

export const SHARE_SAFETY_CHECKS: ShareSafetyChecks = {
  locksAcquiredRecords: true,
  keepsUnfinishedRecords: true,
  answersWhenDurable: true,
  limitsDeliveries: true,
  passesOverAborted: true,
};
