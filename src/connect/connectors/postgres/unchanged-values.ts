/** Debezium's default placeholder for a large (TOAST) value that an update did not change. */
export const UNAVAILABLE = '__debezium_unavailable_value';

/** The key of the header that marks an unchanged column whose value is not that placeholder. */
export const unchangedHeader = (column: string): string => `__streamkeeper.unchanged.${column}`;

/** The header of an update that lacks such a value, if an unfinished snapshot may still send its row. */
export const SNAPSHOT_PENDING_HEADER = '__streamkeeper.snapshot.pending';
