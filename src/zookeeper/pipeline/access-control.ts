import type { ACL, ClientInfo, Id } from '../../wire/zookeeper/data.ts';
import { type AuthClient, type Scheme, type SchemeOptions, schemesOf } from './auth-schemes.ts';

export interface AccessControlOptions extends SchemeOptions {
  /** zookeeper.skipACL: disables all ACL checks. */
  skipAcl: boolean;
}

export const DEFAULT_ACCESS: AccessControlOptions = {
  skipAcl: false,
  superDigest: undefined,
  digestAlgorithm: 'sha1',
};

/** Evaluates ACLs for `world`, `auth`, the configured schemes and superusers. */
export class AccessControl {
  private readonly options: AccessControlOptions;
  private readonly schemes: ReadonlyMap<string, Scheme>;

  constructor(options: AccessControlOptions = DEFAULT_ACCESS) {
    this.options = options;
    this.schemes = schemesOf(options);
  }

  serves(scheme: string): boolean {
    return this.schemes.has(scheme);
  }

  /** The identities that an auth packet proves; undefined if authentication fails. */
  authenticate(scheme: string, auth: Buffer, client: AuthClient): Id[] | undefined {
    return this.schemes.get(scheme)?.authenticate(auth, client);
  }

  /** Whether one of the identities has one of the permissions in `perms`. */
  permits(acl: readonly ACL[], perms: number, identities: readonly Id[]): boolean {
    if (this.options.skipAcl || acl.length === 0) return true;
    for (const entry of acl) {
      if ((entry.perms & perms) === 0) continue;
      if (entry.id.scheme === 'world' && entry.id.id === 'anyone') return true;
      if (this.matchesAny(entry.id, identities)) return true;
    }
    return identities.some((identity) => identity.scheme === 'super');
  }

  /**
   * Converts a requested ACL to the stored one: removes duplicates and replaces `auth` entries with the
   * client's identities. Returns undefined if it is empty or has an invalid entry.
   */
  resolve(acl: readonly ACL[] | null, identities: readonly Id[]): ACL[] | undefined {
    const resolved: ACL[] = [];
    for (const entry of withoutDuplicates(acl ?? [])) {
      const { scheme, id } = entry.id;
      if (scheme === null) return undefined;
      // The id is unused for this scheme, and kazoo sends none.
      if (scheme === 'auth') {
        const own = identities.filter((identity) => this.schemes.get(identity.scheme ?? '')?.isAuthenticated);
        if (own.length === 0) return undefined;
        for (const identity of own) resolved.push({ perms: entry.perms, id: identity });
      } else if (
        id !== null &&
        ((scheme === 'world' && id === 'anyone') || this.schemes.get(scheme)?.isValidId(id))
      ) {
        resolved.push(entry);
      } else {
        return undefined;
      }
    }
    return resolved.length === 0 ? undefined : resolved;
  }

  /** The response to whoAmI: user names without secrets. */
  clientInfos(identities: readonly Id[]): ClientInfo[] {
    return identities.map(({ scheme: authScheme, id }) => {
      const scheme = this.schemes.get(authScheme ?? '');
      return { authScheme, user: scheme === undefined ? '' : (scheme.userName?.(id ?? '') ?? id) };
    });
  }

  private matchesAny(wanted: Id, identities: readonly Id[]): boolean {
    const scheme = this.schemes.get(wanted.scheme ?? '');
    if (scheme === undefined) return false;
    for (const identity of identities) {
      if (identity.scheme === wanted.scheme && scheme.matches(identity.id ?? '', wanted.id ?? ''))
        return true;
    }
    return false;
  }
}

function withoutDuplicates(acl: readonly ACL[]): readonly ACL[] {
  if (acl.length < 2) return acl;
  const seen = new Set<string>();
  return acl.filter(({ perms, id }) => {
    const key = `${perms} ${id.scheme} ${id.id}`;
    if (seen.has(key)) return false;
    seen.add(key);
    return true;
  });
}

/** Hides the hashes in digest entries, for clients without ADMIN permission. */
export function maskedAcl(acl: readonly ACL[]): ACL[] {
  return acl.map(({ perms, id }) => {
    if (id.scheme !== 'digest') return { perms, id };
    return { perms, id: { scheme: id.scheme, id: (id.id ?? '').replace(/:.*/, ':x') } };
  });
}
