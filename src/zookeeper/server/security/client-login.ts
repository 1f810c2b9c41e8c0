import type { LogFields } from '../../../env/log.ts';
import { type SaslServer, type ServerMechanism, shownName } from '../../../security/sasl/common/exchange.ts';
import type { Id } from '../../../wire/zookeeper/data.ts';
import { ErrorCode } from '../../../wire/zookeeper/errors.ts';
import { SetSASLResponse } from '../../../wire/zookeeper/protocol.ts';
import type { AccessControl } from '../../pipeline/access-control.ts';
import type { AuthClient } from '../../pipeline/auth-schemes.ts';
import type { Reply } from '../../pipeline/request.ts';
import type { SecurityConfig } from '../config/security-config.ts';

/** Authentication settings shared by all clients of a server. */
export interface LoginRules {
  readonly access: AccessControl;
  readonly config: SecurityConfig;
  /** Undefined if no SASL users are configured. */
  readonly sasl: ServerMechanism | undefined;
  /** See `enforcedSchemes`. */
  readonly enforced: readonly string[];
}

export interface LoginOutcome {
  /** The result of checking the ensemble name that the client sent. */
  readonly ensemble?: 'success' | 'fail' | 'skip';
  /** Undefined if no response is sent. */
  readonly reply: Reply | undefined;
  /** Log fields that describe a failure. */
  readonly failure?: LogFields;
  readonly closes?: boolean;
}

/** Each attempt may add an identity, so this limits the memory used by a client that is not yet admitted. */
const MAX_UNAUTHENTICATED_ATTEMPTS = 32;
const NOTHING = Buffer.alloc(0);

/** The authentication state of one client connection (ZooKeeperServer.processSasl, AuthenticationHelper). */
export class ClientLogin {
  identities: readonly Id[] = [];
  /** Whether the client may send requests other than authentication. */
  isAdmitted: boolean;
  private readonly rules: LoginRules;
  private readonly client: AuthClient;
  private exchange: SaslServer | undefined;
  private attempts = 0;

  constructor(rules: LoginRules, client: AuthClient) {
    this.rules = rules;
    this.client = client;
    this.isAdmitted = rules.enforced.length === 0;
    this.add([{ scheme: 'ip', id: client.remoteHost }]);
    this.add(rules.access.authenticate('x509', NOTHING, client) ?? []);
  }

  auth(scheme: string, auth: Buffer): LoginOutcome {
    const { access, config } = this.rules;
    const isTooMany = !this.isAdmitted && ++this.attempts > MAX_UNAUTHENTICATED_ATTEMPTS;
    const proven = isTooMany ? undefined : access.authenticate(scheme, auth, this.client);
    const isOfEnsemble = scheme === 'ensemble' && access.serves(scheme);
    if (proven !== undefined) {
      this.add(proven);
      if (!isOfEnsemble) return { reply: { error: ErrorCode.OK } };
      const wasCompared = auth.length > 0 && config.ensembleNames !== undefined;
      return { reply: { error: ErrorCode.OK }, ensemble: wasCompared ? 'success' : 'skip' };
    }
    const failure = { scheme: access.serves(scheme) ? scheme : shownName(scheme) };
    // Close without an error, so that a client that reached the wrong ensemble tries another server.
    if (isOfEnsemble) return { reply: undefined, failure, closes: true, ensemble: 'fail' };
    return { reply: { error: ErrorCode.AUTHFAILED }, failure, closes: true };
  }

  sasl(token: Buffer | null): LoginOutcome {
    const { sasl, config, enforced } = this.rules;
    // Like Apache's server, respond with an empty token: nothing was negotiated.
    if (sasl === undefined || token === null) return { reply: saslReply(ErrorCode.OK, null) };
    this.exchange ??= sasl.start();
    const step = this.exchange.step(token);
    if (step.kind === 'failed') {
      const failure = { scheme: 'sasl', reason: step.reason };
      const isRequired = enforced.includes('sasl');
      if (config.allowSaslFailedClients === true && !isRequired) {
        return { reply: saslReply(ErrorCode.OK, null), failure };
      }
      const error = isRequired ? ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH : ErrorCode.AUTHFAILED;
      return { reply: saslReply(error, null), failure, closes: true };
    }
    if (step.kind === 'done') {
      const { name } = step.identity;
      this.add([{ scheme: 'sasl', id: name }]);
      if (name !== '' && config.saslSuperUsers?.includes(name)) this.add([{ scheme: 'super', id: '' }]);
    }
    return { reply: saslReply(ErrorCode.OK, step.bytes) };
  }

  private add(proven: readonly Id[]): void {
    const isNew = (id: Id) =>
      !this.identities.some((known) => known.scheme === id.scheme && known.id === id.id);
    this.identities = [...this.identities, ...proven.filter(isNew)];
    this.isAdmitted ||= proven.some(({ scheme }) => this.rules.enforced.includes(scheme ?? ''));
  }
}

function saslReply(error: number, token: Buffer | null): Reply {
  return { error, record: { type: SetSASLResponse, value: { token } } };
}
