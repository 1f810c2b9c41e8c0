import type { InitialCredential } from '../../embedded/kraft/node.ts';
import type { Random } from '../../env/random.ts';
import {
  credentialText,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  saltPassword,
  scramMechanism,
} from '../../security/sasl/scram-credential.ts';
import { CliError } from '../common/failure.ts';

const FIELD = /^\s*(name|password|salt|saltedpassword|iterations)=(.*)$/s;

/** The messages quote nothing, because any part of a malformed argument may be a password. */
function refuse(message: string): never {
  throw new CliError(`--add-scram: ${message}`);
}

/** Parses the value of `kafka-storage.sh format --add-scram`. Throws CliError. */
export function parseScramArgument(random: Random, text: string): InitialCredential {
  const [, name = '', list = ''] = /^([^=]*)=\[(.*)\]$/s.exec(text.trim()) ?? [];
  const mechanism =
    scramMechanism(name) ??
    refuse('write SCRAM-SHA-256=[name=NAME,password=PASSWORD], or the same with SCRAM-SHA-512');
  const fields = new Map(
    list.split(',').map((field) => {
      const [, key, value = ''] =
        FIELD.exec(field) ??
        refuse(
          'the fields are name, password, salt, saltedpassword and iterations, and no value may contain a comma',
        );
      return [key, value.replace(/^"(.*)"$/s, '$1')];
    }),
  );
  const bytesOf = (key: string): Buffer | undefined => {
    const value = fields.get(key);
    if (value === undefined) return undefined;
    return /^[A-Za-z0-9+/]{2,}={0,2}$/.test(value)
      ? Buffer.from(value, 'base64')
      : refuse(`${key} must be Base64`);
  };
  const user = fields.get('name') || refuse('name is missing');
  const iterations = Number(fields.get('iterations') ?? MIN_ITERATIONS);
  if (!Number.isInteger(iterations) || iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS)
    refuse(`iterations must be from ${MIN_ITERATIONS} to ${MAX_ITERATIONS}`);
  const [password, salt, saltedPassword] = [
    fields.get('password'),
    bytesOf('salt'),
    bytesOf('saltedpassword'),
  ];
  const salted = password
    ? saltPassword(mechanism, password, salt ?? random.bytes(24), iterations)
    : salt && saltedPassword
      ? { salt, saltedPassword, iterations }
      : refuse('specify password, or both salt and saltedpassword');
  return { user, mechanism: mechanism.name, credential: credentialText(mechanism, salted) };
}
