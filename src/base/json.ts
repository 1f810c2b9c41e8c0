/** Twice the limit of Jackson, which Apache's servers use, and well below the depth at which `JSON.stringify` overflows the stack. */
const MAX_JSON_DEPTH = 2000;

export const [QUOTE, BACKSLASH, OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] = [
  34, 92, 91, 93, 123, 125,
];

export type JsonObject = Readonly<Record<string, unknown>>;

/** Whether a value is an object other than an array or null. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** A `SyntaxError`, so that callers treat it like any other text that cannot be parsed. Its message quotes nothing of the text. */
export class JsonLimitError extends SyntaxError {}

/**
 * `JSON.parse` for text from outside the process. The limits are checked first: two bytes of text make an array of some 60 bytes,
 * so a few megabytes can exhaust the heap. `maxContainers` limits the number of arrays and objects.
 */
export function parseJson(text: string, maxContainers = Number.POSITIVE_INFINITY): unknown {
  const harmless = Math.min(MAX_JSON_DEPTH, maxContainers);
  if (text.length > harmless && count(text, '[', harmless) + count(text, '{', harmless) > harmless)
    checkLimits(text, maxContainers);
  return JSON.parse(text);
}

/**
 * Counts occurrences, stopping above `max`. Much faster than `checkLimits`, which most records therefore
 * skip.
 */
function count(text: string, character: string, max: number): number {
  let found = 0;
  for (let at = text.indexOf(character); at >= 0 && found <= max; at = text.indexOf(character, at + 1))
    found++;
  return found;
}

function checkLimits(text: string, maxContainers: number): void {
  let depth = 0;
  let containers = 0;
  let isInString = false;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) isInString = !isInString;
    else if (isInString) {
      if (code === BACKSLASH) at++;
    } else if (code === CLOSE_ARRAY || code === CLOSE_OBJECT) depth--;
    else if (code === OPEN_ARRAY || code === OPEN_OBJECT) {
      if (++depth > MAX_JSON_DEPTH)
        throw new JsonLimitError(`JSON is nested deeper than ${MAX_JSON_DEPTH} levels`);
      if (++containers > maxContainers)
        throw new JsonLimitError(`JSON has more than ${maxContainers} arrays and objects`);
    }
  }
}
