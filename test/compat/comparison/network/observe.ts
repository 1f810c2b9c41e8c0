import { setTimeout as delay } from 'node:timers/promises';
import { EVENTS, type NetworkCell, type NetworkEvent } from './conditions.ts';
import type { Site } from './site.ts';
import { CLIENTS } from './traffic.ts';

/** Covers TCP's longest wait between two retransmissions. */
const RECOVERY_LIMIT_MS = 125_000;
const LAST_READS_LIMIT_MS = 30_000;
const POLL_MS = 1000;
/** The producers that are idempotent by default. */
const IDEMPOTENT = /^(?:java|native|transactional) /;

export type Observed = {
  readonly acknowledged: number;
  /** Acknowledged records that are not in the logs. */
  readonly lost: number;
  /** Acknowledged records that the running consumers did not receive. */
  readonly unread: number;
  /** Further copies in the logs. */
  readonly repeated: number;
  readonly repeatedWithoutIdempotence: number;
  readonly errors: string[];
  readonly serverExits: number;
  readonly recovers: boolean;
  /** The longest delay of a record from its producer to its consumer. */
  readonly outageSeconds: number;
  readonly outageSecondsByClient: Record<string, number>;
  /** From the repair until ZooKeeper serves on all members. */
  readonly zooKeeperSeconds: number;
  /** From the repair until, in addition, all clients read new records and all replicas are in sync. */
  readonly recoverySeconds: number;
  /** On all hosts, after the recovery. */
  readonly openSockets: number;
};

const inSeconds = (ms: number): number => Math.round(ms / 1000);

async function holdsBy(deadlineMs: number, condition: () => boolean | Promise<boolean>): Promise<boolean> {
  while (!(await condition())) {
    if (performance.now() > deadlineMs) return false;
    await delay(POLL_MS);
  }
  return true;
}

export async function observe(cell: NetworkCell, site: Site, onStarted: () => void): Promise<Observed> {
  const { workstation, hosts } = site;
  const event: NetworkEvent = EVENTS[cell.event];
  event.prepare?.(site);
  await site.startServers();
  const traffic = await site.startClients(event.isBusy === true ? 1000 : 2000);
  onStarted();

  const startMs = performance.now();
  console.error(new Date(), 'the event starts');
  await event.run(site, site.roles[cell.host]);
  console.error(new Date(), 'the event has ended');
  const repairMs = performance.now();
  const deadlineMs = repairMs + RECOVERY_LIMIT_MS;
  const serves = await holdsBy(deadlineMs, () => workstation.zooKeeperServes(hosts));
  const zooKeeperSeconds = inSeconds(performance.now() - repairMs);
  const isHealthy = async (): Promise<boolean> =>
    traffic.flowsSince(repairMs) && workstation.allReplicasAreInSync();
  const recovers = serves && (await holdsBy(deadlineMs, isHealthy));
  const recoveredMs = performance.now();
  // The return of a server can start another outage.
  await holdsBy(deadlineMs, () => traffic.flowsSince(recoveredMs));
  const outages = CLIENTS.map((client) => [client, inSeconds(traffic.outageMs(client, startMs))] as const);

  traffic.stopSending();
  await holdsBy(performance.now() + LAST_READS_LIMIT_MS, () => traffic.unread === 0);
  const { unread } = traffic;
  const acknowledged = [...traffic.acknowledged];
  const stored = await workstation.readLogs();
  const copies = stored.filter((record, at) => stored.indexOf(record) < at);
  const repeated = copies.filter((record) => IDEMPOTENT.test(record)).length;
  return {
    acknowledged: acknowledged.length,
    lost: acknowledged.filter((record) => !stored.includes(record)).length,
    unread,
    repeated,
    repeatedWithoutIdempotence: copies.length - repeated,
    errors: [...traffic.errors],
    serverExits: site.serverExits,
    recovers,
    outageSeconds: Math.max(...outages.map(([, seconds]) => seconds)),
    outageSecondsByClient: Object.fromEntries(outages),
    zooKeeperSeconds,
    recoverySeconds: inSeconds(recoveredMs - repairMs),
    openSockets: site.openSockets,
  };
}
