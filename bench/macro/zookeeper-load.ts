import type { Toolbox } from '../../tools/peers/toolbox.ts';
import type { Figure, Sample } from './figures.ts';

const operations = [
  ...['create', 'set', 'get'].map((operation) => `${operation}-single`),
  ...['create', 'set', 'get', 'delete'].map((operation) => `${operation}-pipelined`),
];
const withP99 = ['create-single', 'set-single'];

/** What the load gives on servers that are called so. */
export function zookeeperFigures(prefix: string): Figure[] {
  return operations.flatMap((operation) => {
    const name = `${prefix} ${operation}`;
    const rate: Figure = { name, unit: 'op/s', better: 'more' };
    const p99: Figure = { name: `${name}, p99`, unit: 'ms', better: 'less' };
    return withP99.includes(operation) ? [rate, p99] : [rate];
  });
}

interface ZooKeeperLoadOptions {
  readonly toolbox: Toolbox;
  /** What the servers are called in figures. */
  readonly prefix: string;
  /** Client ports as `host:port`. */
  readonly servers: readonly string[];
  /** Operations one at a time, and pipelined; of `get`, also one at a time as many as pipelined. */
  readonly single: number;
  readonly pipelined: number;
}

/** Runs one session on each of several servers, which take turns; the samples of each. */
export async function zookeeperLoad(options: ZooKeeperLoadOptions): Promise<Sample[][]> {
  const { toolbox, prefix, servers, single, pipelined } = options;
  const sources = ['bench/macro/ZooKeeperLoad.java'];
  const classPath = await toolbox.compileJava('zookeeper-load', await toolbox.apache(), sources);
  const args = [`${single}`, `${pipelined}`, ...servers];
  const { stdout } = await toolbox.javaLoad(classPath, 'ZooKeeperLoad', args);
  const lines = stdout
    .trim()
    .split('\n')
    .map((line) => line.split(' '));
  return servers.map((_, server) =>
    lines
      .filter(([index]) => Number(index) === server)
      .flatMap(([, name = '', rate, p99]) => [
        { name: `${prefix} ${name}`, value: Number(rate) },
        ...(withP99.includes(name) ? [{ name: `${prefix} ${name}, p99`, value: Number(p99) }] : []),
      ]),
  );
}
