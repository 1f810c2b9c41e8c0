import { illegalArgument } from '../java/java-error.ts';

/** Validates a principal such as `User:alice`. Throws JavaError if it has no type. */
export function principalOf(text: string): string {
  if (text.includes(':')) return text;
  throw illegalArgument(`expected a string in format principalType:principalName but got ${text}`);
}
