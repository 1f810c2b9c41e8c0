import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { Workspace } from '../../tools/workspace.ts';
import { type Bed, type Figure, repeat } from './figures.ts';
import { consumeLightly, kilobytes, produceLightly } from './light-loads.ts';
import { withProgram } from './program.ts';
import { type Bench, brokerConfig, wants } from './sides.ts';

const loads = [
  produceLightly('light: produce 1 KB, 6 partitions', 6, kilobytes(1_000_000)),
  consumeLightly('light: consume 1 KB', { records: 1_000_000, times: 1 }),
];

function named<T extends { readonly name: string }>(list: readonly T[], count: number): T[] {
  const prefix = count === 1 ? '1 broker process' : `${count} broker processes`;
  return list.map((each) => ({ ...each, name: `${prefix}, ${each.name}` }));
}

const figuresOf = ({ figures }: { figures: readonly Figure[] }) => [
  ...named(figures, 1),
  ...named(figures, 2),
];

export const processFigures: readonly Figure[] = loads.flatMap(figuresOf);

/** Measures `streamkeeper start --brokers N` with one process and with two, which take turns. */
export function measureProcesses(bench: Bench, workspace: Workspace): Promise<void> {
  const { toolbox, quick, rounds } = bench;
  const withBrokers = (count: number, action: (bed: Bed) => Promise<void>): Promise<void> => {
    const directory = workspace.dir(`processes-${count}`);
    const overrides = Object.entries({ ...brokerConfig, 'default.replication.factor': '1' });
    const args = [
      ...[join(toolbox.root, 'bin/streamkeeper'), 'start', '--brokers', `${count}`],
      ...['--data', join(directory, 'data'), '--zookeeper-port', '0', '--kafka-port', '0'],
      ...overrides.flatMap(([key, value]) => ['--override', `${key}=${value}`]),
    ];
    return withProgram(args, directory, (target) => {
      assert.equal(target.pids.length, count, 'each broker is a process');
      return action({ toolbox, quick, target });
    });
  };
  const measure = async (beds: readonly Bed[]): Promise<void> => {
    for (const load of loads.filter((each) => wants(bench, figuresOf(each)))) {
      await repeat(load, {
        rounds,
        beds,
        record: (bed, round, list) => bench.record('streamkeeper', round, named(list, bed + 1)),
      });
    }
  };
  return withBrokers(1, (one) => withBrokers(2, (two) => measure([one, two])));
}
