export const OFFSETS_TABLE = 'streamkeeper_sink_offsets';
export const SNAPSHOTS_TABLE = 'streamkeeper_sink_snapshots';
export const KEYS_TABLE = 'streamkeeper_sink_keys';
export const HELD_TABLE = 'streamkeeper_sink_held_rows';

/** The sink's own tables. The source never captures them, because each event would cause another write to them. */
export const SINK_TABLES: readonly string[] = [OFFSETS_TABLE, SNAPSHOTS_TABLE, KEYS_TABLE, HELD_TABLE];
