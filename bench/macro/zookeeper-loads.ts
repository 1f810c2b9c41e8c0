import { randomUUID } from 'node:crypto';
import { javaCommand, Tool } from './program.ts';
import { type Job, type Load, sized, THOROUGH, WARM } from './turns.ts';

const javaClient = new Tool(async (job) => javaCommand(job, 'ZooKeeperTurns', await job.toolbox.apache()));

/** Writes in a turn that waits for each response. */
const SINGLE_WRITES = 300;

interface Server {
  /** The client port as `host:port`; a side without one does not take part. */
  readonly zookeeper?: string;
}

/** Runs `count` operations on the znodes below `root`, and resolves to their rate. */
async function call(
  job: Job,
  zookeeper: string,
  operation: string,
  root: string,
  count: number,
): Promise<number[]> {
  return [await (await javaClient.get(job)).turn<number>(zookeeper, root, operation, count)];
}

const newRoot = (): string => `/load-${randomUUID().slice(0, 8)}`;

/** The loads of one session; `pipelined` is the number of operations in a pipelined turn. */
export function zookeeperLoads(prefix: string, pipelined: number): Load<Server>[] {
  const load = (operation: string, full: number, plan = WARM): Load<Server> => ({
    figures: [{ name: `${prefix} ${operation}`, unit: 'op/s' }],
    plan,
    async prepare({ zookeeper }, job) {
      if (zookeeper === undefined) return undefined;
      const [root, count] = [newRoot(), sized(job, full)];
      const run = (name: string): Promise<number[]> => call(job, zookeeper, name, root, count);
      if (operation !== 'create-pipelined') await run('create-pipelined');
      return {
        async turn() {
          const rate = await run(operation);
          if (operation === 'create-pipelined') await run('delete-pipelined');
          return rate;
        },
      };
    },
  });
  // The pipelined loads come first, because their many operations warm up the servers.
  return [
    load('create-pipelined', pipelined, { ...WARM, warmUps: 8 }),
    load('get-pipelined', 2 * pipelined),
    load('set-single', SINGLE_WRITES, THOROUGH),
  ];
}
