/** Offsets by topic and partition that the transactions of one `Kafka` have sent for a group. */
export type OffsetTable = Map<string, Map<number, number>>;
