/** The sink's table of offsets. The source never captures it, because each event would cause another write to it. */
export const OFFSETS_TABLE = 'streamkeeper_sink_offsets';
