import type { Fields, Message } from '../../../wire/kafka/schema/index.ts';
import { inVersions } from '../../../wire/kafka/schema/version-range.ts';

/** How often answers have had each error code; at the code plus one, for the first is -1. */
export type ErrorCounts = number[];

/** Where the error codes of a struct are, in one version. */
export interface ErrorPlaces {
  readonly codes: readonly string[];
  readonly lists: readonly { readonly name: string; readonly places: ErrorPlaces }[];
}

export function errorPlacesOf({ fields }: Pick<Message, 'fields'>, version: number): ErrorPlaces {
  const present = Object.entries<Fields[string]>(fields).filter(([, field]) =>
    inVersions(field.versions, version),
  );
  return {
    codes: present.flatMap(([name]) => (name === 'errorCode' || name === 'partitionErrorCode' ? name : [])),
    lists: present.flatMap(([name, { type }]) => {
      if (typeof type === 'string' || type.kind !== 'array' || typeof type.of === 'string') return [];
      const places = errorPlacesOf(type.of, version);
      return places.codes.length + places.lists.length === 0 ? [] : { name, places };
    }),
  };
}

/** Every code of an answer counts, NONE too, as in Apache's `errorCounts`. `draft` has been encoded, so it fits its schema. */
export function countErrors({ codes, lists }: ErrorPlaces, draft: unknown, counts: ErrorCounts): void {
  const struct = draft as Readonly<Record<string, unknown>>;
  for (const name of codes) {
    const at = ((struct[name] as number | undefined) ?? 0) + 1;
    counts[at] = (counts[at] ?? 0) + 1;
  }
  for (const { name, places } of lists) {
    const list = struct[name];
    if (Array.isArray(list)) for (const element of list) countErrors(places, element, counts);
  }
}
