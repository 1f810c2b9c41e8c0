/** The certificate of an HTTP service, from `--tls-cert` and `--tls-key`. */
import { ConfigError } from '../../base/config-keys/config-error.ts';
import type { Env } from '../../env/env.ts';
import { type TlsContext, type TlsIdentity, tlsContext } from '../../env/tls.ts';
import { checkValidity } from './certificate-validity.ts';
import { reloadingContext } from './reloading.ts';
import { StoreError } from './store.ts';
import { importStoreReaders, readNamedFile } from './store-settings.ts';

export interface IdentityFiles {
  readonly cert: string;
  readonly key: string;
}

/** Throws ConfigError for a file that cannot be read, and `ContentError` for one that is invalid. */
export async function readIdentity(
  { disk }: Env,
  files: IdentityFiles,
  ContentError: new (message: string) => Error = ConfigError,
): Promise<TlsIdentity> {
  const chain = await readNamedFile(disk, { name: '--tls-cert', value: files.cert });
  const key = await readNamedFile(disk, { name: '--tls-key', value: files.key });
  const { readPemIdentity, readPemKey } = await importStoreReaders();
  try {
    return readPemIdentity(readPemKey(key, undefined), chain);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    throw new ContentError(
      `--tls-cert and --tls-key must be a PEM chain and its unencrypted key: a file ${error.message}`,
    );
  }
}

/** Presents `identity` until the `files` from which it was read change. */
export async function httpsContext(
  env: Env,
  owner: string,
  identity: TlsIdentity,
  files: IdentityFiles | undefined,
): Promise<TlsContext> {
  const initial = tlsContext(env, { identity, trusted: [] });
  if (files === undefined) return initial;
  return reloadingContext(env, {
    owner,
    paths: [files.cert, files.key],
    load: async () => initial,
    async reload(absolute) {
      const renewed = await readIdentity(env, { cert: absolute(files.cert), key: absolute(files.key) });
      checkValidity(renewed.chain, env.clock.nowMs());
      return tlsContext(env, { identity: renewed, trusted: [] });
    },
  });
}
