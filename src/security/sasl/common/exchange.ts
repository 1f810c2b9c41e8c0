import { shortened } from '../../../base/shortened.ts';

/** Who has logged in. */
export interface SaslIdentity {
  /** The user; for a delegation token its owner. */
  readonly name: string;
  /** Whether by a delegation token. */
  readonly isToken: boolean;
  /** When the credential ends, on the wall clock. That of a delegation token may have passed. */
  readonly expiresAtMs?: number | undefined;
  readonly extensions: ReadonlyMap<string, string>;
}

export interface SaslFailure {
  readonly kind: 'failed';
  /** For this side's log or error; never holds a secret. */
  readonly reason: string;
  /** What Kafka tells the client. Without it, it tells no more than {@link invalidCredentials}. */
  readonly message?: string | undefined;
}

export type ServerStep =
  | { readonly kind: 'challenge'; readonly bytes: Buffer }
  | { readonly kind: 'done'; readonly bytes: Buffer; readonly identity: SaslIdentity }
  | SaslFailure;

/** A server's side of one login. It takes any bytes; after `done` or `failed` every step fails. */
export interface SaslServer {
  step(response: Buffer): ServerStep;
}

/** What all logins by one mechanism at one listener share. */
export interface ServerMechanism {
  readonly name: string;
  /** Fetches what logins are checked against: await it before listening. Rejects with a `ConfigError`. */
  prepare?(): Promise<void>;
  start(): SaslServer;
  close?(): void;
}

export type ClientStep =
  | { readonly kind: 'send'; readonly bytes: Buffer }
  | { readonly kind: 'done' }
  | SaslFailure;

/**
 * A client's side of one login. The first step is given {@link NO_BYTES}; whatever is sent, be it empty, gets an answer of
 * the server, which is given to the next step.
 */
export interface SaslClient {
  step(challenge: Buffer): ClientStep;
}

/** What all connections of one client share. */
export interface ClientLogin {
  readonly mechanism: string;
  /** A promise only while a token has to be fetched; it rejects with a {@link SaslLoginError}. */
  start(): SaslClient | Promise<SaslClient>;
  /** Ends the refreshing of tokens. */
  close?(): void;
}

/** A client has nothing to log in with. */
export class SaslLoginError extends Error {
  override name = 'SaslLoginError';
}

export interface UserAndPassword {
  readonly username: string;
  readonly password: string;
}

export const NO_BYTES: Buffer = Buffer.alloc(0);
export const NO_EXTENSIONS: ReadonlyMap<string, string> = new Map();

/** Kafka's text for a failure without a `message`. */
export function invalidCredentials(mechanism: string, isReauthentication: boolean): string {
  const during = isReauthentication ? 're-authentication' : 'authentication';
  return `Authentication failed during ${during} due to invalid credentials with SASL mechanism ${mechanism}`;
}

export function failed(reason: string, message?: string): SaslFailure {
  return { kind: 'failed', reason, message };
}

/** A name that a peer has chosen, fit for one line of a log. */
export function shownName(name: string): string {
  return JSON.stringify(shortened(name, 100));
}

/** An exchange written from top to bottom: it yields what is sent, is given the answer, and returns the end. */
export function exchangeOf<Step>(run: (first: Buffer) => Generator<Step, Step, Buffer>): {
  step(bytes: Buffer): Step | SaslFailure;
} {
  let steps: Generator<Step, Step, Buffer> | undefined;
  return {
    step(bytes) {
      steps ??= run(bytes);
      return steps.next(bytes).value ?? failed('the exchange is over');
    },
  };
}

export type ServerSteps = Generator<ServerStep, ServerStep, Buffer>;
export type ClientSteps = Generator<ClientStep, ClientStep, Buffer>;
