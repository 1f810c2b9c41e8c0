import { parseJson } from '../../base/json.ts';
import { pause } from '../../base/pause.ts';
import { isErrorOf } from '../../base/realm.ts';
import type { ClusterMetadata } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import { isZooKeeperError } from '../../clients/zookeeper/core/zookeeper-error.ts';
import type { Clock } from '../../env/clock.ts';
import type { Timers } from '../../env/timers.ts';
import { type Finding, isProblem } from './finding.ts';
import { RECHECK_MS } from './metadata.ts';

const SLACK_MS = 1000;
const PROBLEM_MS = 60_000;
/** Allows for slow registration on a busy broker or ensemble. */
const REGISTRATION_SLACK_MS = 5000;

const SYNCHRONISE = 'synchronise the clocks of all machines (NTP, chrony)';

/** Like {@link compareWithZooKeeper}, but a problem must remain on a recheck, because brokers may be starting or stopping. */
export async function checkRegistrations(
  timers: Timers,
  client: ZooKeeperClient,
  metadata: ClusterMetadata,
  readAgain: () => Promise<ClusterMetadata | KafkaError>,
): Promise<Finding[]> {
  const first = await compareWithZooKeeper(client, metadata);
  if (!first.some(isProblem)) return first;
  await pause(timers, RECHECK_MS);
  const later = await readAgain();
  if (later instanceof KafkaError) return first.map((finding) => ({ ...finding, verdict: 'warning' }));
  const second = await compareWithZooKeeper(client, later);
  return second.filter(({ message }) => first.some((finding) => finding.message === message));
}

/** Checks that the cluster state in ZooKeeper matches the brokers' metadata. */
export async function compareWithZooKeeper(
  client: ZooKeeperClient,
  metadata: ClusterMetadata,
): Promise<Finding[]> {
  const findings: Finding[] = [];
  const clusterId = await json(client, '/cluster/id', 'id');
  if (clusterId === undefined) {
    const remedy =
      'append the chroot from zookeeper.connect to the server list, such as host:2181/kafka. If the path is correct, ' +
      'ZooKeeper has lost its data: back up every ZooKeeper server, and see docs/operations/zookeeper-data.md before you restart a broker';
    const message = 'there is no Kafka cluster at this ZooKeeper path (/cluster/id is missing)';
    return [{ check: 'brokers', verdict: 'problem', message, remedy }];
  }
  if (clusterId !== metadata.clusterId) {
    const message = `ZooKeeper has cluster ID ${String(clusterId)}, but the brokers report ${metadata.clusterId}`;
    return [
      { check: 'brokers', verdict: 'problem', message, remedy: 'correct --zookeeper or --bootstrap-server' },
    ];
  }
  const registered = (await client.getChildren('/brokers/ids')).map(Number).sort((a, b) => a - b);
  const missing = registered.filter((id) => !metadata.brokers.has(id));
  // During Apache's migration to KRaft, neither the controller nor the migrated brokers are registered.
  const isKraft = Number(await json(client, '/controller', 'kraftControllerEpoch')) >= 0;
  const stale = [...metadata.brokers.keys()].filter((id) => !registered.includes(id));
  for (const id of isKraft ? [] : stale) {
    const message = `broker ${id} is not registered in ZooKeeper, but clients still get metadata that lists it`;
    const remedy = 'restore its connection to ZooKeeper. If it has stopped, check the log of the controller';
    findings.push({ check: 'brokers', verdict: 'problem', message, remedy });
  }
  if (missing.length > 0 || (isKraft && stale.length > 0)) {
    const message = `ZooKeeper has brokers ${registered.join(', ')}, metadata has ${[...metadata.brokers.keys()].join(', ')}`;
    const remedy = 'brokers may be starting: retry, then check their listeners and the log of the controller';
    findings.push({ check: 'brokers', verdict: 'warning', message, remedy });
  }
  const controller = await json(client, '/controller', 'brokerid');
  if (!isKraft && !registered.includes(Number(controller))) {
    const holder =
      controller === undefined ? 'no broker' : `broker ${String(controller)}, which is not registered`;
    const message = `there is no controller: /controller in ZooKeeper names ${holder}`;
    const remedy =
      'check the broker logs for ZooKeeper errors. If /controller exists, delete it to start an election';
    findings.push({ check: 'controller', verdict: 'problem', message, remedy });
  } else if (controller !== metadata.controllerId) {
    const message = `ZooKeeper has broker ${String(controller)} as controller, but the brokers report ${metadata.controllerId}`;
    const remedy = 'a controller election may be in progress: retry';
    findings.push({ check: 'controller', verdict: 'warning', message, remedy });
  }
  return findings;
}

async function json(client: ZooKeeperClient, path: string, key: string): Promise<unknown> {
  try {
    const { data } = await client.getData(path);
    const value: unknown = parseJson(data?.toString('utf8') ?? 'null');
    return typeof value === 'object' && value !== null && key in value
      ? (value as Readonly<Record<string, unknown>>)[key]
      : undefined;
  } catch (error) {
    if (isZooKeeperError(error, 'NONODE') || isErrorOf(error, SyntaxError)) return undefined;
    throw error;
  }
}

/**
 * Compares each broker's clock with ZooKeeper's, using the timestamp in its registration and that znode's
 * ctime. This shows the skew at registration time and needs no write.
 */
export async function compareBrokerClocks(client: ZooKeeperClient): Promise<Finding[]> {
  const findings: Finding[] = [];
  for (const id of await client.getChildren('/brokers/ids')) {
    const path = `/brokers/ids/${id}`;
    const timestamp = Number(await json(client, path, 'timestamp'));
    const stat = await client.exists(path);
    if (stat === null || !Number.isFinite(timestamp)) continue;
    findings.push(
      checkClockSkew(`broker ${id}`, 'ZooKeeper', timestamp - Number(stat.ctime), REGISTRATION_SLACK_MS),
    );
  }
  return findings;
}

/** `aheadMs` is how far the first clock is ahead of the second. */
export function checkClockSkew(a: string, b: string, aheadMs: number, slackMs = SLACK_MS): Finding {
  const apart = Math.abs(aheadMs);
  if (apart <= slackMs)
    return { check: 'clocks', verdict: 'ok', message: `the clocks of ${a} and ${b} agree` };
  return {
    check: 'clocks',
    verdict: apart > PROBLEM_MS ? 'problem' : 'warning',
    message: `the clock of ${a} is ${(apart / 1000).toFixed(1)} s ${aheadMs > 0 ? 'ahead of' : 'behind'} that of ${b}`,
    remedy: SYNCHRONISE,
  };
}

/**
 * Compares the local clock with ZooKeeper's, using the connection time from the `cons` command. If `cons` is
 * not allowed, `probe` creates an ephemeral znode instead.
 */
export async function compareOwnClock(
  client: ZooKeeperClient,
  clock: Clock,
  from: { readonly connectedAtMs: number; readonly cons: string | undefined; readonly probe: boolean },
): Promise<Finding> {
  const { connectedAtMs, cons, probe } = from;
  const established = establishedAtMs(cons ?? '');
  if (established !== undefined)
    return checkClockSkew('this machine', 'ZooKeeper', connectedAtMs - established);
  if (!probe) {
    const step =
      cons === undefined ? 'specify a single server in --zookeeper' : 'allow cons in 4lw.commands.whitelist';
    return {
      check: 'clocks',
      verdict: 'unknown',
      message: "this machine's clock cannot be compared with ZooKeeper's",
      remedy: `${step}, or specify --probe-clock, which creates an ephemeral node for a moment`,
    };
  }
  const beforeMs = clock.nowMs();
  const path = await client.create('/streamkeeper-doctor-', null, { mode: 'ephemeralSequential' });
  const afterMs = clock.nowMs();
  const stat = await client.exists(path);
  await client.delete(path);
  return checkClockSkew(
    'this machine',
    'ZooKeeper',
    (beforeMs + afterMs) / 2 - Number(stat?.ctime ?? afterMs),
  );
}

/** Returns when the newest connection with a session was established, by the server's clock. */
export function establishedAtMs(cons: string): number | undefined {
  const times = [...cons.matchAll(/sid=0x[0-9a-f]+,[^)]*?\best=(\d+)/g)].map(([, time]) => Number(time));
  return times.length === 0 ? undefined : Math.max(...times);
}
