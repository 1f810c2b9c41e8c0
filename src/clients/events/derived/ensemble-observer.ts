import type { ZooKeeperRole } from '../../../events/event.ts';
import type { Observer, RecordDerived } from './observed-history.ts';

/** A ZooKeeper server that may keep no events. */
export interface ObservedServer {
  readonly address: string;
  /** Its index in the connect string. */
  readonly position: number;
  /** Resolves to its response to `srvr`, or to undefined if it does not respond. */
  status(): Promise<string | undefined>;
}

const SERVING_ROLES = ['leader', 'follower', 'observer', 'standalone', 'read-only'] as const;

/** Derives the role changes of ZooKeeper servers. */
export class EnsembleObserver implements Observer<readonly ObservedServer[]> {
  /** By address. Undefined if the role has to be recorded again. */
  readonly #roles = new Map<string, ZooKeeperRole | undefined>();

  async observe(servers: readonly ObservedServer[], record: RecordDerived): Promise<string | undefined> {
    const statuses = await Promise.all(servers.map((server) => server.status()));
    let problem: string | undefined;
    for (const [index, { address, position }] of servers.entries()) {
      // `srvr` does not report the server's id.
      const server = { kind: 'zookeeper', id: -1 - position, address } as const;
      const status = statuses[index];
      if (status === undefined) {
        if (this.#roles.delete(address)) record(server, { type: 'server-stopped', cause: 'unreachable' });
        continue;
      }
      const role = roleIn(status);
      if (role === undefined) problem = `the response of ${address} to srvr has no mode`;
      else if (role !== this.#roles.get(address)) {
        this.#roles.set(address, role);
        record(server, { type: 'role-changed', cause: 'unknown', role, leader: null, epoch: null });
      }
    }
    return problem;
  }

  restart(): void {
    for (const address of this.#roles.keys()) this.#roles.set(address, undefined);
  }
}

function roleIn(status: string): ZooKeeperRole | undefined {
  if (status.includes('not currently serving requests')) return 'looking';
  const mode = /^Mode: (\S+)/m.exec(status)?.[1];
  return SERVING_ROLES.find((role) => role === mode);
}
