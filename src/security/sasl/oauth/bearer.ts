import { MalformedError } from '../../../base/malformed-error.ts';
import {
  type ClientSteps,
  exchangeOf,
  failed,
  NO_BYTES,
  type SaslClient,
  type SaslServer,
  type ServerSteps,
  shownName,
} from '../common/exchange.ts';
import { escapeName, isSaslName, unescapeName } from '../common/scram-messages.ts';

/** RFC 7628, as implemented by Kafka's OAuthBearerSaslServer and OAuthBearerSaslClient. */

const SEPARATOR = '\x01';
/** Bounded because a session retains its extensions. Kafka limits only the frame size. */
const MAX_PAIRS = 1000;
const KEY = /^[A-Za-z]+$/;
const VALUE = /^[ -~\t\r\n]+$/;
const TOKEN = /^[\w~+/.-]+=*$/;

/**
 * Returns the token's principal, or throws a `MalformedError` that explains the problem without quoting the
 * token.
 */
export type TokenValidator = (token: string) => { readonly name: string; readonly expiresAtMs: number };

export class InsufficientScope extends MalformedError {
  readonly required: readonly string[];

  constructor(required: readonly string[]) {
    super(`it lacks one of the scopes ${required.join(' ')}`);
    this.required = required;
  }
}

function parseFirst(bytes: Buffer) {
  const [header = '', ...pairs] = bytes.toString('latin1').split(SEPARATOR, MAX_PAIRS + 4);
  if (pairs.length > MAX_PAIRS + 2 || pairs.pop() !== '' || pairs.pop() !== '') return undefined;
  const authorizationId = header.slice('n,a='.length, -1);
  if (header !== 'n,,' && (header !== `n,a=${authorizationId},` || !isSaslName(authorizationId)))
    return undefined;
  const extensions = new Map<string, string>();
  for (const pair of pairs) {
    const at = pair.indexOf('=');
    const [key, value] = [pair.slice(0, Math.max(at, 0)), pair.slice(at + 1)];
    if (!KEY.test(key) || !VALUE.test(value)) return undefined;
    extensions.set(key, value);
  }
  const token = /^bearer +([^ ]+)$/i.exec(extensions.get('auth') ?? '')?.[1] ?? '';
  extensions.delete('auth');
  return TOKEN.test(token)
    ? { authorizationId: unescapeName(authorizationId), token, extensions }
    : undefined;
}

export function bearerServer(validate: TokenValidator): SaslServer {
  return exchangeOf(function* (response): ServerSteps {
    const first = parseFirst(response);
    if (first === undefined) return failed('the first message is not valid OAUTHBEARER');
    const { authorizationId, token, extensions } = first;
    let holder: ReturnType<TokenValidator>;
    try {
      holder = validate(token);
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      const status =
        error instanceof InsufficientScope
          ? `{"status":"insufficient_scope", "scope":"[${error.required.join(', ')}]"}`
          : '{"status":"invalid_token"}';
      const reply = yield { kind: 'challenge', bytes: Buffer.from(status) };
      // Always fail here. OAuthBearerSaslServer (3.9.2) accepts another token instead of the acknowledgement,
      // which allows guessing without the failure delay.
      return failed(
        `the token is refused: ${error.message}`,
        reply.toString('latin1') === SEPARATOR ? status : undefined,
      );
    }
    if (authorizationId !== '' && authorizationId !== holder.name) {
      return failed(
        `${shownName(holder.name)} may not act as ${shownName(authorizationId)}`,
        `Authentication failed: Client requested an authorization id (${authorizationId}) that is different from the token's principal name (${holder.name})`,
      );
    }
    return { kind: 'done', bytes: NO_BYTES, identity: { isToken: false, extensions, ...holder } };
  });
}

/** A client's OAUTHBEARER token. */
export interface BearerToken {
  readonly value: string;
  readonly extensions?: Readonly<Record<string, string>> | undefined;
  readonly authorizationId?: string | undefined;
  /**
   * A token with an expiry is shared by all connections and refreshed in time. Without one, the provider is
   * called for each authentication.
   */
  readonly expiresAtMs?: number | undefined;
  readonly issuedAtMs?: number | undefined;
}

/** Validates extensions. Returns the problem, if any. */
export function extensionsProblem(extensions: Readonly<Record<string, string>>): string | undefined {
  for (const [name, value] of Object.entries(extensions)) {
    if (name === 'auth' || !KEY.test(name)) {
      return `Extension name ${shownName(name)} is invalid: use only letters, and not "auth"`;
    }
    if (!VALUE.test(value))
      return `The value of the extension ${name} is invalid: use printable ASCII, one character or more`;
  }
  return undefined;
}

/** Validates a token, which may come from untyped code. Returns the problem, if any. */
export function tokenProblem(token: BearerToken | undefined): string | undefined {
  if (typeof token?.value !== 'string' || !VALUE.test(token.value)) {
    return 'its value must be printable ASCII: use { value: "the token" }';
  }
  return extensionsProblem(token.extensions ?? {});
}

export function bearerClient({ value, extensions = {}, authorizationId }: BearerToken): SaslClient {
  return exchangeOf(function* (): ClientSteps {
    const header = `n,${authorizationId ? `a=${escapeName(authorizationId)}` : ''},`;
    const pairs = Object.entries(extensions).map(([name, text]) => `${name}=${text}`);
    const reply = yield {
      kind: 'send',
      bytes: Buffer.from([header, `auth=Bearer ${value}`, ...pairs, '', ''].join(SEPARATOR)),
    };
    if (reply.length === 0) return { kind: 'done' };
    yield { kind: 'send', bytes: Buffer.from(SEPARATOR) };
    return failed('the server has refused the token');
  });
}
