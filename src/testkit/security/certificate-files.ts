import { resolve } from 'node:path';
import { TRUST_STORE_PASSWORD, writeTlsFiles } from '../../embedded/security/security-files.ts';
import type { Env } from '../../env/env.ts';
import { refuseUnknown } from '../common/checks.ts';
import type { CertificateFiles, CertificateOptions, TestSecurity } from './security-types.ts';

/** Java cannot open a PKCS #12 store whose password has other characters. */
const STORE_PASSWORD = /^[ -~]+$/;

/** Uses the file names of `start({ security })`. */
export function writeCertificates(
  env: Env,
  security: TestSecurity,
  directory: string,
  options: CertificateOptions = {},
): CertificateFiles {
  refuseUnknown('writeCertificates', options, ['user', 'password']);
  const { user, password = TRUST_STORE_PASSWORD } = options;
  if (security.protocol === 'SASL_PLAINTEXT')
    throw new TypeError('SASL_PLAINTEXT uses no certificates: use the protocol SSL or SASL_SSL');
  if (typeof directory !== 'string' || directory === '')
    throw new TypeError('specify the path of a directory for the certificates');
  if (typeof password !== 'string' || !STORE_PASSWORD.test(password))
    throw new TypeError("the stores' password must be one or more printable ASCII characters");
  return {
    ...writeTlsFiles(env, resolve(directory), { ...security.user(user), ca: security.ca }, password),
    password,
  };
}
