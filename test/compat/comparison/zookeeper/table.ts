import { versions } from '../../../../tools/peers/toolbox.ts';
import { defineTable, lessIsBetter, type Measure } from '../table.ts';
import { withApacheHosts } from './apache-hosts.ts';
import { conditions, type ZooKeeperCell } from './conditions.ts';
import { type Observed, observe } from './observe.ts';
import { withSimulatedHosts } from './simulated-hosts.ts';

const APACHE = 'apache';

/** Each start of a JVM takes about a second, so Apache runs only these cells. They have every value of each condition. */
const APACHE_CELLS: readonly string[] = [
  'standalone, cleaned by count, running, 1 2 3',
  'standalone, cleaned by age, stopped, 1 2 3',
  'standalone, emptied on one, running, 1 2 3',
  'standalone, restored on one, stopped, 1 2 3',
  'one grown to three, unchanged, stopped, 2 3 1',
  'one grown to three, unchanged, stopped, 1 3 2',
  'one grown to three, cloned to one, stopped, 3 1 2',
  'one grown to three, cloned to two, running, 3 2 1',
  'one grown to three, restored on two, stopped, 2 3 1',
  'three members, cleaned by count, stopped, 1 3 2',
  'three members, emptied on one, running, 1 2 3',
  'three members, emptied on two, stopped, 3 2 1',
  'three members, restored on two, stopped, 2 3 1',
  'three members, restored on all, stopped, 2 1 3',
  'three members, cleaned by age, running, 1 2 3',
  'three standalone joined, unchanged, stopped, 1 2 3',
];

const runsOnApache = (cell: ZooKeeperCell): boolean => APACHE_CELLS.includes(Object.values(cell).join(', '));

const hasOthers: Measure<string[]> = (value, other) => value.some((each) => !other.includes(each));

export const zooKeeperTable = defineTable<ZooKeeperCell, Observed>({
  name: 'zookeeper',
  shows: "an operator changes ZooKeeper's files or adds servers",
  conditions,
  sampleSize: 30,
  peers: [APACHE],
  cachedPeers: { [APACHE]: versions.zookeeper },
  isPossible({ servers, files, order, while: moment }) {
    if (moment === 'stopping' && servers !== 'standalone') return false;
    if (servers === 'standalone') return order === '1 2 3' && !/two|all|cloned/.test(files);
    if (servers === 'one grown to three') return !files.startsWith('emptied');
    return servers === 'three members' || files === 'unchanged';
  },
  measures: {
    lost: hasOthers,
    notOnDisk: hasOthers,
    notServed: hasOthers,
    refused: hasOthers,
    serversDown: lessIsBetter,
    failsAtShutdown: lessIsBetter,
    // The leader that is elected decides who gets a snapshot.
    dataFiles: (value, other) => value > other + 2,
    treesDiffer: lessIsBetter,
    lossWithoutWarning: lessIsBetter,
    warningsWithoutLoss: (value, other) => value.length > 0 && other.length === 0,
  },
  async observe(cell, side, seed) {
    if (side.name !== APACHE) return withSimulatedHosts(side, seed, (hosts) => observe(cell, hosts));
    return runsOnApache(cell) ? withApacheHosts(side.toolbox, (hosts) => observe(cell, hosts)) : undefined;
  },
  tradeOff: (_cell, measure, { side }) =>
    side === APACHE && measure !== 'lost' ? 'only losing data that Apache keeps is a failure' : undefined,
});
