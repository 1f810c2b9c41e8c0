import { ConfigError } from '../base/config-keys/config-error.ts';
import { DIGEST_MODULE } from '../security/sasl/jaas/login-modules.ts';
import { type Variables, words } from './variables.ts';

export interface User {
  readonly name: string;
  readonly password: string;
}

type Option = readonly [name: string, value: string];

function quoted(text: string): string {
  return `"${text.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"`;
}

/** The options with which a client logs in. */
export function loginOptions({ name, password }: User): Option[] {
  return [
    ['username', name],
    ['password', password],
  ];
}

/** The options with which a server accepts users. */
export function userOptions(users: readonly User[]): Option[] {
  return users.map(({ name, password }) => [`user_${name}`, password]);
}

export function jaasEntry(module: string, options: readonly Option[]): string {
  const texts = options.map(
    ([name, value]) => `${/^[\w.-]+$/.test(name) ? name : quoted(name)}=${quoted(value)}`,
  );
  return `${[module, 'required', ...texts].join(' ')};`;
}

/** A section of a JAAS file for ZooKeeper's DIGEST-MD5. */
export function digestSection(section: string, options: readonly Option[]): string {
  // A JAAS file has no escape for this, and would replace it with a system property.
  if (options.some(([, value]) => value.includes('${')))
    throw new ConfigError(
      'a ZooKeeper user or password contains "${", which a JAAS file cannot hold: change it',
    );
  return `${section} {\n  ${jaasEntry(DIGEST_MODULE, options)}\n};\n`;
}

/** Takes a list of users and the list of their passwords. Throws ConfigError. */
export function takeUsers(variables: Variables, namesVariable: string, passwordsVariable: string): User[] {
  const names = words(variables.take(namesVariable));
  const passwords = words(variables.take(passwordsVariable));
  if (names.length !== passwords.length)
    throw new ConfigError(
      `${namesVariable} and ${passwordsVariable} differ in length: give one password for each user, separated by commas. A password cannot contain a comma, a semicolon or a space. There are no default passwords`,
    );
  return names.map((name, index) => ({ name, password: passwords[index] ?? '' }));
}

/** Takes one user and its password. Throws ConfigError if only one of them is set. */
export function takeUser(
  variables: Variables,
  nameVariable: string,
  passwordVariable: string,
): User | undefined {
  const [name, password] = [variables.take(nameVariable), variables.take(passwordVariable)];
  if (name !== undefined && password !== undefined) return { name, password };
  if (name === undefined && password === undefined) return undefined;
  throw new ConfigError(`${nameVariable} and ${passwordVariable} belong together: set both`);
}
