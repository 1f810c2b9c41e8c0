const HIDDEN = '[hidden]';
const ENDING = '(?:password|passwd|secret|superDigest|jaas\\.config)';
const SECRET_KEY = new RegExp(`${ENDING}$`, 'i');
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

/** The text of a zoo.cfg, for those who ask for it. Departs from Commands of 3.9.5, which tells anybody the passwords. */
export function withoutSecrets(text: string): string {
  return text.replace(SECRET_LINE, `$1${HIDDEN}`);
}
