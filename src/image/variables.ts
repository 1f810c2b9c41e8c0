import { ConfigError } from '../base/config-keys/config-error.ts';
import { type Container, secretOfFile } from './container.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Kubernetes and Docker's links set these for a service named `kafka`, `kafka-1` or `zookeeper`. */
const OF_SERVICE = /_SERVICE_(?:HOST|PORT(?:_\w+)?)$|_PORT_\d+_(?:TCP|UDP)(?:_ADDR|_PORT|_PROTO)?$|_ENV_/;
/** The user chooses a part of these names, as in `KAFKA_CONFIG_PROVIDERS_ENV_CLASS`. */
const OF_NAMED_SETTING = /^KAFKA_(?:CFG_)?(?:CONFIG_PROVIDERS|LISTENER_NAME)_/;
/** Bitnami's form for Docker secrets: the variable without `_FILE` gets the content of the file. */
const FROM_FILE = /^((?:KAFKA|ZOO)_\w*(?:PASSWORD|USER)S?)_FILE$/;
const SECURITY =
  /SSL|TLS|SASL|JAAS|KERBEROS|LDAP|RBAC|AUTH|SECUR|PASSWORD|SECRET|CREDENTIAL|CERTIFICATE|KEYSTORE|TRUSTSTORE|SUPER|ZOOKEEPER_PROTOCOL|_USERS?$|_ACLS?(?:_|$)/;
/** A security variable with such a value asks for no protection. */
const TURNED_OFF = /^(?:false|no|none|plaintext|)$/i;

function isServiceVariable(name: string, value: string): boolean {
  if (OF_NAMED_SETTING.test(name)) return false;
  return OF_SERVICE.test(name) || (name.endsWith('_PORT') && /^(?:tcp|udp):\/\//.test(value));
}

/** Splits a list at commas, semicolons and spaces. */
export function words(text: string | undefined): string[] {
  return (text ?? '').split(/[\s,;]+/).filter((word) => word !== '');
}

/** The variables that have not been translated yet. Each is taken once, so that none is ignored silently. */
export class Variables {
  /** They name variables, and never contain their values. */
  readonly warnings: string[] = [];
  readonly #left = new Map<string, string>();

  constructor(environment: Environment, container: Container) {
    for (const [name, value] of Object.entries(environment)) {
      if (value === undefined || isServiceVariable(name, value)) continue;
      const target = FROM_FILE.exec(name)?.[1];
      if (target === undefined) {
        if (!environment[`${name}_FILE`] || !FROM_FILE.test(`${name}_FILE`)) this.#left.set(name, value);
      } else if (value !== '') this.#left.set(target, secretOfFile(container, value, name));
    }
  }

  /** The names that match, in alphabetical order. */
  names(pattern: RegExp): string[] {
    return [...this.#left.keys()].filter((name) => pattern.test(name)).sort();
  }

  /** Takes a variable whose empty value has a meaning. */
  takeExact(name: string): string {
    const value = this.#left.get(name) ?? '';
    this.#left.delete(name);
    return value;
  }

  /** Takes all the given synonyms, and returns the first value that is not empty. */
  take(...names: string[]): string | undefined {
    return names.map((name) => this.takeExact(name)).find((value) => value !== '');
  }

  takeBoolean(name: string): boolean | undefined {
    const value = this.take(name);
    if (value === undefined) return undefined;
    if (/^(?:yes|true|1)$/i.test(value)) return true;
    if (/^(?:no|false|0)$/i.test(value)) return false;
    throw new ConfigError(`${name} is not a boolean: set it to yes or no`);
  }

  takeSeconds(name: string, fallback: number): number {
    const value = this.take(name) ?? String(fallback);
    if (/^\d{1,6}$/.test(value)) return Number(value);
    throw new ConfigError(`${name} is not a number of seconds: set it to a number such as ${fallback}`);
  }

  /** Takes the variables that match, with one warning for all of them. */
  ignore(pattern: RegExp, reason: string): void {
    const names = this.names(pattern).filter((name) => this.take(name) !== undefined);
    if (names.length > 0)
      this.warnings.push(`${names.join(', ')} ${names.length > 1 ? 'have' : 'has'} no effect: ${reason}`);
  }

  /** Throws ConfigError if the variable asks for security, which it would not get. */
  refuseIfSecurity(name: string, reason: string): void {
    if (SECURITY.test(name) && !TURNED_OFF.test(this.#left.get(name) ?? ''))
      throw new ConfigError(
        `${name} is a security setting that would have no effect (${reason}): correct or remove it`,
      );
  }

  /** Like {@link ignore}, but refuses security variables. */
  ignoreUnlessSecurity(pattern: RegExp, reason: string): void {
    for (const name of this.names(pattern)) this.refuseIfSecurity(name, reason);
    this.ignore(pattern, reason);
  }
}
