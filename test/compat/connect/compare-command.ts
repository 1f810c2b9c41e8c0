import { join } from 'node:path';
import type { Postgres } from '../../../tools/peers/postgres.ts';
import { type Outcome, run } from '../../../tools/peers/process.ts';
import type { Toolbox } from '../../../tools/peers/toolbox.ts';

/** Runs `connector compare` on the database `postgres` and a copy. */
export function runCompare(
  { root }: Toolbox,
  { host, port, user, password }: Postgres,
  flags: readonly string[],
  { copy = 'copy', copyUser = user }: { copy?: string; copyUser?: string } = {},
): Promise<Outcome> {
  const urls = [
    `postgresql://${user}@${host}:${port}/postgres`,
    `postgresql://${copyUser}@${host}:${port}/${copy}`,
  ];
  return run(process.execPath, [join(root, 'bin/streamkeeper'), 'connector', 'compare', ...urls, ...flags], {
    env: { SOURCE_PGPASSWORD: password, COPY_PGPASSWORD: password },
    mayFail: true,
  });
}
