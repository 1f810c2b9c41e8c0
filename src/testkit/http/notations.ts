import { JAVASCRIPT, type Notation, SHOWN_CHARACTERS } from '../common/notation.ts';

const MAX_DEPTH = 6;
const MAX_ITEMS = 100;

interface Syntax {
  text(text: string): string;
  bytes(bytes: Uint8Array): string;
  /** Null, a boolean or a number. */
  scalar(value: unknown): string;
  entry(key: string, value: string): string;
}

const PYTHON_WORDS = new Map<unknown, string>([
  [null, 'None'],
  [true, 'True'],
  [false, 'False'],
]);

const PYTHON: Syntax = {
  text(text) {
    const quoted = JSON.stringify(text);
    return text.includes("'") ? quoted : `'${quoted.slice(1, -1).replaceAll('\\"', '"')}'`;
  },
  bytes(bytes) {
    const escaped = (character: string): string =>
      `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
    return `b'${Buffer.from(bytes)
      .toString('latin1')
      .replace(/[^ -~]|['\\]/g, escaped)}'`;
  },
  scalar: (value) => PYTHON_WORDS.get(value) ?? String(value),
  entry: (key, value) => `${PYTHON.text(key)}: ${value}`,
};

const JAVA: Syntax = {
  text: (text) => JSON.stringify(text),
  bytes: (bytes) => `new byte[] {${Int8Array.from(bytes).join(', ')}}`,
  scalar: String,
  entry: (key, value) => `${key}=${value}`,
};

function format(syntax: Syntax, value: unknown, depth = 0): string {
  const rest = ({ length }: { length: number }, limit: number): string =>
    length > limit ? `... ${length - limit} more` : '';
  if (typeof value === 'string')
    return syntax.text(value.slice(0, SHOWN_CHARACTERS)) + rest(value, SHOWN_CHARACTERS);
  if (Buffer.isBuffer(value)) return syntax.bytes(value.subarray(0, MAX_ITEMS)) + rest(value, MAX_ITEMS);
  if (typeof value !== 'object' || value === null) return syntax.scalar(value ?? null);
  if (depth === MAX_DEPTH) return '...';
  const entries = Object.entries(value);
  const items = entries.slice(0, MAX_ITEMS).map(([key, each]) => {
    const text = format(syntax, each, depth + 1);
    return Array.isArray(value) ? text : syntax.entry(key, text);
  });
  const list = items.join(', ') + rest(entries, MAX_ITEMS);
  return Array.isArray(value) ? `[${list}]` : `{${list}}`;
}

export const NOTATIONS: Readonly<Record<'javascript' | 'python' | 'java', Notation>> = {
  javascript: JAVASCRIPT,
  python: {
    value: (value) => format(PYTHON, value),
    name: (name) => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
  },
  java: { value: (value) => format(JAVA, value), name: (name) => name },
};

/** The options and methods that the messages about bad input name, unless they are quoted or part of a longer name. */
const NAMES =
  /(?<![\w'"/-])(?:assertionTimeout|client(?:Certificates|Id)|diskFull|dropResponse|blackHole|expireSession|firstBrokerId|isolationLevel|keepProtectedZnodes|killBroker|logLevel|(?:member|session|transactional)Id|moveLeader|(?:pattern|permission|resource)Type|resourceName|schemaRegistryPort|zookeeper(?:Config|Port))(?![\w/-])/g;

/** Rewrites the names in a message about bad input. */
export function withNamesOf(notation: Notation, message: string): string {
  return message.replace(NAMES, notation.name);
}
