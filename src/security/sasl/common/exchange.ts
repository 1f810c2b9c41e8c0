import { shortened } from '../../../base/text.ts';

/** An authenticated identity. */
export interface SaslIdentity {
  /** The user; for a delegation token its owner. */
  readonly name: string;
  /** Whether a delegation token was used. */
  readonly isToken: boolean;
  /** Wall-clock expiry of the credential. For a delegation token it may be in the past. */
  readonly expiresAtMs?: number | undefined;
  readonly extensions: ReadonlyMap<string, string>;
}

export interface SaslFailure {
  readonly kind: 'failed';
  /** For this side's log or error; never holds a secret. */
  readonly reason: string;
  /** The message that Kafka sends to the client. Defaults to {@link invalidCredentials}. */
  readonly message?: string | undefined;
}

export type ServerStep =
  | { readonly kind: 'challenge'; readonly bytes: Buffer }
  | { readonly kind: 'done'; readonly bytes: Buffer; readonly identity: SaslIdentity }
  | SaslFailure;

/**
 * The server side of one authentication. Accepts untrusted bytes; after `done` or `failed`, every step fails.
 */
export interface SaslServer {
  step(response: Buffer): ServerStep;
}

/** State shared by all authentications with one mechanism on one listener. */
export interface ServerMechanism {
  readonly name: string;
  /** Loads the data needed to verify credentials; await it before listening. Rejects with a `ConfigError`. */
  prepare?(): Promise<void>;
  /** Only for PLAIN: whether the JAAS configuration has a password for the user. */
  hasUser?(name: string): boolean;
  start(): SaslServer;
  close?(): void;
}

export type ClientStep =
  | { readonly kind: 'send'; readonly bytes: Buffer }
  | { readonly kind: 'done' }
  | SaslFailure;

/**
 * The client side of one authentication. The first step receives {@link NO_BYTES}. Every message sent, even
 * an empty one, gets a server response, which is passed to the next step.
 */
export interface SaslClient {
  step(challenge: Buffer): ClientStep;
}

/** Login state shared by all connections of one client. */
export interface ClientLogin {
  readonly mechanism: string;
  /** Returns a promise only if a token has to be fetched; it rejects with a {@link SaslLoginError}. */
  start(): SaslClient | Promise<SaslClient>;
  /** Stops refreshing tokens. */
  close?(): void;
}

/** The client could not obtain credentials. */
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

/** Shortens and quotes a peer-supplied name for a log line. */
export function shownName(name: string): string {
  return JSON.stringify(shortened(name, 100));
}

/**
 * Adapts a generator to a SASL exchange: it yields each message, receives the reply, and returns the result.
 */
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
