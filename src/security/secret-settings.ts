/** Which settings hold a secret, told by their names, known or not: what the tools and ZooKeeper keep from sight. */

export const HIDDEN = '[hidden]';

const ENDING = String.raw`(?:passw(?:or)?d|secret\w{0,40}|superDigest|jaas\.conf(?:ig)?|\.key(?:\.pem)?)`;
const SECRET_KEY = new RegExp(`${ENDING}$`, 'i');
/** A value may hold commas and brackets, so where it ends cannot be told. */
const FROM_A_SECRET_ON = new RegExp(String.raw`((?:${ENDING}|SCRAM-SHA-\d+)\s*=).*`, 'is');
/** Also one that is commented out, and with the lines that continue it. */
const SECRET_LINE = new RegExp(
  String.raw`(?<=^|[\r\n])([\s#!]{0,80}[\w.-]{0,200}${ENDING}[ \t\f]*[=: \t\f][ \t\f]*)(?:\\(?:\r\n|[^])|[^\r\n])*`,
  'gi',
);

export function isSecretKey(key: string): boolean {
  return SECRET_KEY.test(key);
}

/** A setting's value, for a log or an answer. */
export function shownValue(key: string, value: string): string {
  return isSecretKey(key) ? HIDDEN : value;
}

/** A word of a command line, which may be `key=value` or a list of those. */
export function shownArgument(word: string): string {
  return word.replace(FROM_A_SECRET_ON, `$1${HIDDEN}`);
}

/** The text of a file of properties. */
export function withoutSecrets(text: string): string {
  return text.replace(SECRET_LINE, `$1${HIDDEN}`);
}
