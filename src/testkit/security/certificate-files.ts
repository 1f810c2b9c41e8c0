import { join, resolve } from 'node:path';
import {
  makePrivateDirectory,
  TRUST_STORE_PASSWORD,
  writePrivateFile,
} from '../../embedded/security/security-files.ts';
import type { Env } from '../../env/env.ts';
import { pkcs12KeyStore, pkcs12TrustStore } from '../../security/tls/write-pkcs12.ts';
import { refuseUnknown } from '../common/checks.ts';
import type { CertificateFiles, CertificateOptions, TestSecurity } from './security-types.ts';

/** Java cannot open a PKCS #12 store whose password has other characters. */
const STORE_PASSWORD = /^[ -~]+$/;

/** Uses the file names of `start({ security })`. */
export function writeCertificates(
  { disk, random }: Env,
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
  const { name, certificate, key } = security.user(user);
  const { ca } = security;
  const root = resolve(directory);
  const folder = join(root, 'users', name);
  makePrivateDirectory(disk, folder);
  const write = (path: string, content: string | Buffer): string => {
    writePrivateFile(disk, path, content);
    return path;
  };
  return {
    ca: write(join(root, 'ca.pem'), ca),
    certificate: write(join(folder, 'cert.pem'), certificate),
    key: write(join(folder, 'key.pem'), key),
    trustStore: write(join(root, 'truststore.p12'), pkcs12TrustStore(random, [ca], password)),
    keyStore: write(
      join(folder, 'keystore.p12'),
      pkcs12KeyStore(random, { key, chain: [certificate] }, password),
    ),
    password,
  };
}
