import { singles } from './brokers.ts';
import { consume, endToEnd, produce } from './java-loads.ts';
import { lightLoad } from './light-loads.ts';
import { APACHE, FLOOR, OURS, withApache } from './makes.ts';
import { compared } from './section.ts';
import { idleMemory, ready, serverStarts } from './starts.ts';
import { tlsSteps } from './tls.ts';
import { FIRST_PRODUCE, ONCE, simpleLoad, THOROUGH } from './turns.ts';
import { residentMegabytes } from './usage.ts';
import { zookeeperLoads } from './zookeeper-loads.ts';

const steps = [
  ...singles.steps(
    consume('consume 1 KB', { records: 300_000, plan: THOROUGH }),
    produce('produce 1 KB', { records: 60_000, plan: FIRST_PRODUCE }),
    produce('produce 100 B', { records: 400_000, recordBytes: 100, plan: THOROUGH }),
    produce('produce 1 KB lz4, 6 partitions', {
      records: 60_000,
      partitions: 6,
      settings: ['compression.type=lz4', 'batch.size=131072', 'linger.ms=5'],
    }),
    endToEnd('end to end', 300),
  ),
  ...serverStarts,
  ...singles.steps(
    lightLoad('produce', 30_000),
    lightLoad('consume', 300_000),
    ...zookeeperLoads('ZooKeeper', 2000),
    simpleLoad({ name: 'memory loaded', unit: 'MiB' }, ONCE, residentMegabytes),
  ),
  ...tlsSteps,
];

export const single = compared({
  marker: 'single',
  ...withApache,
  steps,
  rows: steps.flatMap(({ figures }) => figures).filter((figure) => ![ready, idleMemory].includes(figure)),
  columns: { sides: [APACHE, FLOOR, OURS], ratios: [[OURS, APACHE]] },
});
