import { isSameSecret } from '../is-same-secret.ts';
import {
  type ClientLogin,
  type ClientSteps,
  exchangeOf,
  failed,
  NO_BYTES,
  NO_EXTENSIONS,
  type ServerMechanism,
  type ServerStep,
  shownName,
  type UserAndPassword,
} from './common/exchange.ts';

/** Kafka's text, for PLAIN and SCRAM. */
export const OTHER_AUTHORIZATION_ID =
  'Authentication failed: Client requested an authorization id that is different from username';

/** RFC 4616, with the error messages of Kafka's PlainSaslServer. */
export function plainServer(passwords: ReadonlyMap<string, string>): ServerMechanism {
  return {
    name: 'PLAIN',
    hasUser: (name) => passwords.has(name),
    start() {
      let isOver = false;
      return {
        step(response) {
          if (isOver) return failed('the exchange is over');
          isOver = true;
          return check(response, passwords);
        },
      };
    },
  };
}

function check(response: Buffer, passwords: ReadonlyMap<string, string>): ServerStep {
  const rejected = (message: string) => failed(message, message);
  const fields = response.toString().split('\0', 4);
  if (fields.length !== 3)
    return rejected(`Invalid SASL/PLAIN response: expected 3 tokens, got ${fields.length}`);
  const [authorizationId = '', name = '', password = ''] = fields;
  if (name === '') return rejected('Authentication failed: username not specified');
  if (password === '') return rejected('Authentication failed: password not specified');
  const expected = passwords.get(name);
  // No password is empty here, so unknown users fail in the same time as known ones.
  if (!isSameSecret(password, expected ?? '')) {
    const reason = `${expected === undefined ? 'unknown user' : 'wrong password for'} ${shownName(name)}`;
    return failed(reason, 'Authentication failed: Invalid username or password');
  }
  if (authorizationId !== '' && authorizationId !== name) return rejected(OTHER_AUTHORIZATION_ID);
  return { kind: 'done', bytes: NO_BYTES, identity: { name, isToken: false, extensions: NO_EXTENSIONS } };
}

export function plainLogin({
  username,
  password,
  authorizationId = '',
}: UserAndPassword & { readonly authorizationId?: string | undefined }): ClientLogin {
  function* steps(): ClientSteps {
    yield { kind: 'send', bytes: Buffer.from(`${authorizationId}\0${username}\0${password}`) };
    return { kind: 'done' };
  }
  return { mechanism: 'PLAIN', start: () => exchangeOf(steps) };
}
