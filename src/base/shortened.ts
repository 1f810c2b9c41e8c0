const MAX_CHARACTERS = 200;

/** The beginning of a text that a message repeats: it may be of any size where it comes from users. */
export function shortened(text: string, max = MAX_CHARACTERS): string {
  return text.length <= max ? text : `${text.slice(0, max)}... (${text.length} characters)`;
}
