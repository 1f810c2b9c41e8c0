import type { Env } from '../../env/env.ts';
import { TlsError } from '../../env/tls.ts';
import { openConnection, type ZooKeeperSecurity } from './core/security.ts';

const LIMIT_MS = 5000;
/** The first bytes that a TLS port sends in response to plaintext. */
const TLS_ALERT = '\x15\x03';

/**
 * Sends a four-letter word to a server. Returns undefined if there is no response. `refused` receives TLS
 * errors.
 */
export async function fourLetterWord(
  env: Env,
  host: string | undefined,
  port: number,
  word: string | Buffer,
  security: ZooKeeperSecurity = {},
  refused: (error: TlsError) => void = () => undefined,
  limitMs: number = LIMIT_MS,
): Promise<string | undefined> {
  const ended = (error: unknown): undefined => {
    if (error instanceof TlsError) refused(error);
  };
  const connection = await openConnection(env, { host: host ?? '127.0.0.1', port }, limitMs, security).catch(
    ended,
  );
  if (connection === undefined) return undefined;
  return new Promise((settle) => {
    const parts: Buffer[] = [];
    const timer = env.timers.after(limitMs, () => connection.destroy());
    connection.start({
      data: (bytes) => parts.push(bytes),
      close: (error) => {
        ended(error);
        timer.cancel();
        const text = Buffer.concat(parts).toString();
        const wantsTls = text.startsWith(TLS_ALERT);
        if (wantsTls) refused(new TlsError('mismatch', 'this port requires TLS'));
        settle(text === '' || wantsTls ? undefined : text);
      },
    });
    connection.write([Buffer.from(word)]);
  });
}
