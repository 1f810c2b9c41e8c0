import { type SchemeOptions, schemeNames } from '../../pipeline/auth-schemes.ts';
import { enforcedSchemes, hasClientTls, type SecurityConfig } from './security-config.ts';

type Config = SecurityConfig & SchemeOptions & { readonly adminEnabled: boolean };

/** Adds the auth schemes that other settings imply. */
export function withImpliedSchemes<T extends SecurityConfig>(config: T): T {
  const implied = [
    ...(hasClientTls(config) ? ['x509' as const] : []),
    ...(config.saslUsers === undefined ? [] : ['sasl' as const]),
  ];
  if (implied.length === 0) return config;
  return { ...config, authSchemes: [...new Set([...(config.authSchemes ?? []), ...implied])] };
}

/** Describes the first conflict in the security settings, with its remedy. */
export function securityProblem(config: Config): string | undefined {
  const { secureClientPort: port } = config;
  if (port !== undefined && !(Number.isInteger(port) && port >= 0 && port <= 65_535)) {
    return `secureClientPort is ${port}: use 0 to 65535`;
  }
  if (port === undefined && config.secureClientPortAddress !== undefined) {
    return 'secureClientPortAddress is set but secureClientPort is not: add a line such as secureClientPort=2281';
  }
  const isHttps = config.adminForceHttps === true || config.adminPortUnification === true;
  if (config.adminEnabled && config.adminNeedClientAuth === true && !isHttps) {
    return 'admin.needClientAuth=true has no effect on an AdminServer without TLS: add admin.forceHttps=true';
  }
  return enforcementProblem(config) ?? quorumSaslProblem(config);
}

function enforcementProblem(config: Config): string | undefined {
  const enforced = enforcedSchemes(config);
  if (config.enforceAuthEnabled === true && enforced.length === 0) {
    return 'enforce.auth.enabled=true needs schemes: add a line such as enforce.auth.schemes=sasl';
  }
  const served: readonly string[] = schemeNames(config);
  const missing = enforced.find((scheme) => !served.includes(scheme));
  if (missing === undefined) return undefined;
  const remedy =
    missing === 'sasl'
      ? 'add authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'
      : `enforce some of ${served.join(', ')}, or add its authProvider.N`;
  return `the enforced authentication scheme ${missing} is not available: ${remedy}`;
}

/** The settings must be enabled in the order of a rolling upgrade. */
function quorumSaslProblem(config: SecurityConfig): string | undefined {
  if (config.quorumServerRequireSasl === true && config.quorumLearnerRequireSasl !== true) {
    return 'quorum.auth.serverRequireSasl=true needs quorum.auth.learnerRequireSasl=true: add that line';
  }
  if (config.quorumLearnerRequireSasl === true && config.quorumEnableSasl !== true) {
    return 'quorum.auth.learnerRequireSasl=true needs quorum.auth.enableSasl=true: add that line';
  }
  return undefined;
}
