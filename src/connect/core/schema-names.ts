/** Debezium's `schema.name.adjustment.mode=avro`. */
export function avroName(fullName: string): string {
  return fullName.replace(/[^\w.]/g, '_').replace(/(?<=^|\.)\d/g, '_$&');
}
