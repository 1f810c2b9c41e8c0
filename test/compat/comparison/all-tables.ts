import assert from 'node:assert/strict';
import type { Scenario } from '../scenario.ts';
import { runTable } from './run-table.ts';
import type { Table } from './table.ts';

/** A table loads servers and the simulation, which most scenarios do not need. */
export const TABLES: Readonly<Record<string, () => Promise<Table>>> = {
  clients: async () => (await import('./clients/table.ts')).clientsTable,
  disk: async () => (await import('./disk/table.ts')).diskTable,
  files: async () => (await import('./files/table.ts')).filesTable,
  network: async () => (await import('./network/table.ts')).networkTable,
  producers: async () => (await import('./producers/table.ts')).producersTable,
  streams: async () => (await import('./streams/table.ts')).streamsTable,
  zookeeper: async () => (await import('./zookeeper/table.ts')).zooKeeperTable,
};

export const comparisonScenarios: readonly Scenario[] = Object.entries(TABLES).map(([name, load]) => ({
  name: `comparison table, ${name}`,
  shows: 'no cell is worse than on the last release',
  plan: { minutes: name === 'network' ? 20 : 5 },
  async run(context) {
    const summaries = await runTable(await load(), context);
    const text = summaries.map((summary) => summary.text).join('; ');
    assert.ok(!summaries.some(({ isWorse }) => isWorse), text);
    return text;
  },
}));
