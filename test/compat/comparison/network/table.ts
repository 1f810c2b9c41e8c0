import { ConcurrencyLimiter } from '../../../../src/base/concurrency-limiter.ts';
import { versions } from '../../../../tools/peers/toolbox.ts';
import { defineTable, lessIsBetter, type Measure, moreIsBetter, namesOf } from '../table.ts';
import { EVENTS, type NetworkCell } from './conditions.ts';
import { SETUPS } from './configuration.ts';
import type { Observed } from './observe.ts';
import { APACHE, installNetworkTools } from './programs.ts';
import { runCell } from './run-cell.ts';

type Key = `${NetworkCell['event']}, ${NetworkCell['host']}, ${NetworkCell['setup']}`;

/** Runs beside other scenarios, so nothing that depends on the machine's speed is judged in it. */
const QUICK_CELL: Key = 'full cut of 2 s, leading, plaintext';

/** Apache's servers get the same clients. After a change to Streamkeeper's clients, `--fresh` renews their results. */
const APACHE_CELLS: readonly Key[] = [
  'vanishes for 70 s, following, TLS',
  'vanishes for 70 s, leading, TLS and SASL',
  'full cut of 125 s, following, plaintext',
  'cut from the leading host for 45 s, following, plaintext',
  'broker stops behind a forgetting gateway, following, plaintext',
  'restarts with slow DNS, following, plaintext',
];

/** A cell takes minutes, so the table has only these combinations. */
const CELLS: readonly Key[] = [
  QUICK_CELL,
  ...APACHE_CELLS,
  'vanishes for 70 s, following, TLS with short timeouts',
  'reboots in 5 s, leading, TLS over IPv6',
  'returns under another address, following, TLS',
  'one-way cut of 70 s, leading, TLS',
  '10% packet loss for 40 s, following, TLS and SASL',
  'servers stop behind a forgetting firewall, leading, TLS',
  'restarts while DNS fails for 30 s, leading, TLS',
  'stops and loses its name for 30 s, leading, TLS and SASL',
];

const ZOOKEEPER_TARGET_SECONDS = 15;

/** A run needs about 1 GB of memory, and much of its CPU time while it starts. */
const runs = new ConcurrencyLimiter(10);
const starts = new ConcurrencyLimiter(1);

const keyOf = ({ event, host, setup }: NetworkCell): Key => `${event}, ${host}, ${setup}`;

const onlyExplains = (): boolean => false;

function higherByMoreThan(tolerance: number): Measure<number> {
  return (value, other) => value > other + tolerance;
}

export const networkTable = defineTable<NetworkCell, Observed>({
  name: 'network',
  shows: "three hosts on the kernel's network lose power, packets or DNS",
  conditions: { event: namesOf(EVENTS), host: ['leading', 'following'], setup: SETUPS },
  isPossible: (cell) => CELLS.includes(keyOf(cell)),
  isQuick: (cell) => keyOf(cell) === QUICK_CELL,
  sampleSize: 1,
  concurrency: CELLS.length,
  hasLongCells: true,
  peers: [APACHE],
  cachedPeers: { [APACHE]: versions.kafka },
  install: installNetworkTools,
  measures: {
    acknowledged: onlyExplains,
    lost: lessIsBetter,
    unread: lessIsBetter,
    repeated: lessIsBetter,
    repeatedWithoutIdempotence: onlyExplains,
    errors: onlyExplains,
    serverExits: (value, other) => value > 0 && other === 0,
    recovers: moreIsBetter,
    outageSeconds: higherByMoreThan(5),
    // librdkafka often has the longest outage, which would hide a change in Streamkeeper's clients.
    outageSecondsByClient: (value, other) =>
      ['native', 'facade'].some((client) => Number(value[client]) > Number(other[client]) + 20),
    zooKeeperSeconds: higherByMoreThan(10),
    recoverySeconds: higherByMoreThan(15),
    openSockets: (value, other) => value > 1.5 * other,
  },
  async observe(cell, side) {
    if (side.name === APACHE && !APACHE_CELLS.includes(keyOf(cell))) return undefined;
    const observed = await runs.run(() => runCell(cell, side, starts));
    if (keyOf(cell) !== QUICK_CELL) return observed;
    const { acknowledged, lost, unread, repeated, recovers } = observed;
    return { acknowledged, lost, unread, repeated, recovers };
  },
  targets: {
    'no acknowledged record is lost': ({ lost, unread }) => lost === 0 && unread === 0,
    'no record of an idempotent producer is repeated': ({ repeated }) => repeated === 0,
    'the cluster recovers': ({ recovers }) => recovers,
    [`ZooKeeper serves on all members within ${ZOOKEEPER_TARGET_SECONDS} s of the repair`]: (
      { zooKeeperSeconds },
      cell,
    ) =>
      // Slow DNS is not repaired.
      keyOf(cell) === QUICK_CELL ||
      cell.event === 'restarts with slow DNS' ||
      zooKeeperSeconds <= ZOOKEEPER_TARGET_SECONDS,
  },
  tradeOff: (_cell, measure, { side }) =>
    side === APACHE && measure !== 'outageSeconds'
      ? "only a longer outage than Apache's is a failure"
      : undefined,
});
