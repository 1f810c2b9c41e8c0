import * as v from 'valibot';

/**
 * The version of what a call replaces or deletes, as the form showed it. It is empty for something that did not exist.
 * The call fails with {@link STALE} if the version differs, and is unconditional without one.
 */
export const seen = v.optional(v.string());

export const STALE = 'STALE';

/** The version of something that has none of its own: the values that the page shows. */
export function versionOf(shown: unknown): string {
  return JSON.stringify(shown ?? undefined) ?? '';
}
