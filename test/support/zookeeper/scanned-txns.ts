import type { Env } from '../../../src/env/env.ts';
import { type LoggedTxn, scanTxns } from '../../../src/zookeeper/persistence/txn-log-scan.ts';

/** Every logged transaction from `zxid` on. */
export async function scannedTxns(
  env: Pick<Env, 'disk' | 'log'>,
  directory: string,
  zxid = 0,
): Promise<LoggedTxn[]> {
  const found: LoggedTxn[] = [];
  for await (const txns of scanTxns(env, directory, zxid, 1_000_000)) found.push(...txns);
  return found;
}
