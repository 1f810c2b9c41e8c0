import type { Fields, Message } from '../../wire/kafka/schema/index.ts';
import { type FieldPath, type Visit, visitorOfFields } from '../../wire/kafka/schema/struct-code.ts';
import { inVersions } from '../../wire/kafka/schema/version-range.ts';

/** Counts of the error codes in responses. */
export interface ErrorCounts {
  none: number;
  readonly others: Map<number, number>;
}

/** Takes a draft that has already been encoded, and therefore matches its schema. */
export type ErrorCounter = Visit<ErrorCounts>;

/** Counts every error code in a response, including NONE, like Apache's `errorCounts`. */
export function errorCounterOf({ fields }: Message, version: number): ErrorCounter {
  return visitorOfFields(pathsOfCodes(fields, version), countCode);
}

function pathsOfCodes(fields: Fields, version: number): FieldPath[] {
  return Object.entries<Fields[string]>(fields).flatMap(([name, { type, versions }]) => {
    if (!inVersions(versions, version)) return [];
    if (name === 'errorCode' || name === 'partitionErrorCode') return { name };
    if (typeof type === 'string' || type.kind !== 'array' || typeof type.of === 'string') return [];
    const within = pathsOfCodes(type.of.fields, version);
    return within.length === 0 ? [] : { name, within };
  });
}

function countCode(code: unknown, counts: ErrorCounts): void {
  if (code === 0 || typeof code !== 'number') counts.none += 1;
  else counts.others.set(code, (counts.others.get(code) ?? 0) + 1);
}
