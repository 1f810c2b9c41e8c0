import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { exclusively } from './claims.ts';
import type { Postgres } from './postgres.ts';
import { Daemon, run } from './process.ts';
import { freePorts } from './targets.ts';
import { Missing } from './toolbox.ts';
import { unprivileged, unprivilegedDirectory } from './unprivileged.ts';

const PROGRAM = '/usr/sbin/pgbouncer';

/** Installs Debian's package if this process may do that. */
async function install(): Promise<void> {
  if (existsSync(PROGRAM)) return;
  if (process.getuid?.() !== 0) throw new Missing('pgbouncer');
  await exclusively('apt', async () => {
    const options = { timeoutMs: 600_000, env: { DEBIAN_FRONTEND: 'noninteractive' } };
    await run('apt-get', ['update', '-qq'], options);
    await run('apt-get', ['install', '-y', '-qq', '--no-install-recommends', 'pgbouncer'], options);
  }).catch((cause: unknown) => {
    throw new Missing('pgbouncer', { cause });
  });
}

/** PgBouncer in transaction mode. It has one server connection per database, so all clients share a session. */
export class PgBouncer {
  readonly port: number;
  private readonly directory = unprivilegedDirectory('pgbouncer');
  private readonly daemon: Daemon;

  private constructor(server: Postgres, port: number) {
    this.port = port;
    const users = join(this.directory, 'users.txt');
    const settings = join(this.directory, 'pgbouncer.ini');
    writeFileSync(users, `"${server.user}" "${server.password}"\n`);
    const lines = [
      '[databases]',
      `* = host=${server.host} port=${server.port}`,
      '[pgbouncer]',
      `listen_addr = ${server.host}`,
      `listen_port = ${port}`,
      'unix_socket_dir =',
      'auth_type = scram-sha-256',
      `auth_file = ${users}`,
      'pool_mode = transaction',
      'default_pool_size = 1',
    ];
    writeFileSync(settings, `${lines.join('\n')}\n`);
    this.daemon = new Daemon(...unprivileged(PROGRAM, [settings]), {
      logFile: join(this.directory, 'pgbouncer.log'),
    });
  }

  /** Starts a pooler with the server's host and login. The caller must `remove` it. */
  static async create(server: Postgres): Promise<PgBouncer> {
    await install();
    const [port = 0] = await freePorts(1);
    const pooler = new PgBouncer(server, port);
    try {
      await pooler.daemon.shows(/process up/, 30_000);
      return pooler;
    } catch (error) {
      await pooler.remove();
      throw error;
    }
  }

  async remove(): Promise<void> {
    await this.daemon.stop('SIGKILL');
    rmSync(this.directory, { recursive: true, force: true });
  }
}
