import type { Logger } from './logging.ts';

export interface SASLMechanismOptionsMap {
  plain: { username: string; password: string };
  'scram-sha-256': { username: string; password: string };
  'scram-sha-512': { username: string; password: string };
  aws: {
    authorizationIdentity: string;
    accessKeyId: string;
    secretAccessKey: string;
    sessionToken?: string;
  };
  oauthbearer: { oauthBearerProvider: () => Promise<OauthbearerProviderResponse> };
}

export interface OauthbearerProviderResponse {
  value: string;
  extensions?: Record<string, string> | undefined;
}

export type SASLMechanism = keyof SASLMechanismOptionsMap;

export type SASLOptions = {
  [Name in SASLMechanism]: { mechanism: Name } & SASLMechanismOptionsMap[Name];
}[SASLMechanism];

export type SASLMechanismOptions<T> = Extract<SASLOptions, { mechanism: T }>;

export type SaslAuthenticationRequest = SaslAuthenticateArgs<unknown>['request'];
export type SaslAuthenticationResponse<ParseResult> = NonNullable<
  SaslAuthenticateArgs<ParseResult>['response']
>;

export type Authenticator = { authenticate: () => Promise<void> };

export type SaslAuthenticateArgs<ParseResult> = {
  request: { encode: () => Buffer | Promise<Buffer> };
  response?: {
    decode: (rawResponse: Buffer) => Buffer | Promise<Buffer>;
    parse: (data: Buffer) => ParseResult;
  };
};

export type AuthenticationProviderArgs = {
  host: string;
  port: number;
  logger: Logger;
  /** Overloaded, so that kafkajs's function, which resolves to `void` instead of `undefined`, is assignable. */
  saslAuthenticate: {
    <ParseResult>(args: Required<SaslAuthenticateArgs<ParseResult>>): Promise<ParseResult | undefined>;
    <ParseResult>(args: SaslAuthenticateArgs<ParseResult>): Promise<ParseResult | undefined>;
  };
};

export type Mechanism = {
  mechanism: string;
  authenticationProvider: (args: AuthenticationProviderArgs) => Authenticator;
};
