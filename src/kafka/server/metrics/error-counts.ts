import type { Fields, Message } from '../../../wire/kafka/schema/index.ts';
import { type Visit, visitorOfFields } from '../../../wire/kafka/schema/struct-code.ts';
import { inVersions } from '../../../wire/kafka/schema/version-range.ts';

/** How often answers have had each error code; at the code plus one, for the first is -1. */
export type ErrorCounts = number[];

/** Takes a draft that has been encoded, and so fits its schema. */
export type ErrorCounter = Visit<ErrorCounts>;

/** Every code of an answer counts, NONE too, as in Apache's `errorCounts`. */
export function errorCounterOf({ fields }: Message, version: number): ErrorCounter {
  return visitorOfFields(placesOfCodes(fields, version));
}

function placesOfCodes(fields: Fields, version: number): { name: string; visit: ErrorCounter }[] {
  return Object.entries<Fields[string]>(fields).flatMap(([name, { type, versions }]) => {
    if (!inVersions(versions, version)) return [];
    if (name === 'errorCode' || name === 'partitionErrorCode') return { name, visit: countCode };
    if (typeof type === 'string' || type.kind !== 'array' || typeof type.of === 'string') return [];
    const places = placesOfCodes(type.of.fields, version);
    return places.length === 0 ? [] : { name, visit: ofEach(visitorOfFields(places)) };
  });
}

function countCode(code: unknown, counts: ErrorCounts): void {
  const at = ((code as number | undefined) ?? 0) + 1;
  counts[at] = (counts[at] ?? 0) + 1;
}

function ofEach(count: ErrorCounter): ErrorCounter {
  return (list, counts) => {
    if (Array.isArray(list)) for (const element of list) count(element, counts);
  };
}
