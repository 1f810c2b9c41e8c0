/** The first line of help after a description or a usage error: a synopsis or a heading. */
const HELP_START = /^(?:usage:|options:|examples?:|option (?:\(\* = required\))? *description)/im;
/** The error that some commands print after their synopsis. It may be wrapped anywhere. */
const ERROR_AFTER_HELP = /^[\w.-]+: +error: /m;
/** Lines above requested help that are not the description of the command. */
const DIAGNOSTIC = /^(?:WARN |Missing required )/;

/**
 * Replaces the help in one output stream with `<help>`, because its words and layout differ from Apache's.
 * A usage error before or after the help stays.
 */
export function withoutHelp(text: string, args: readonly string[]): string {
  const start = text.search(HELP_START);
  if (start < 0) return text;
  const isRequested = args.length === 0 || args.includes('--help') || args.includes('-h');
  const before = text
    .slice(0, start)
    .split('\n')
    .filter((line) => (isRequested ? DIAGNOSTIC.test(line) : line.trim() !== ''));
  const help = text.slice(start);
  const end = help.search(ERROR_AFTER_HELP);
  return [...before, '<help>', ...(end < 0 ? [] : [unwrapped(help.slice(end))])].join('\n');
}

/** Joins wrapped lines. A break after punctuation may or may not replace a space, so neither is kept. */
function unwrapped(text: string): string {
  return text
    .replace(/([-:])\s+/g, '$1')
    .replace(/\s+/g, ' ')
    .trim();
}
