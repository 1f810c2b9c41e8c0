import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { passWeek } from '../../support/testkit/week.ts';
import type { Scenario } from '../scenario.ts';

const LIMIT_MS = 1000;
const ROUNDS = 5;
const SIZES = [
  { brokers: 1, zookeeper: 1 },
  { brokers: 3, zookeeper: 1 },
  { brokers: 3, zookeeper: 3 },
];

const medianOf = (values: number[]): number => Math.round(values.sort((a, b) => a - b)[ROUNDS >> 1] ?? 0);

export const sevenDaysScenario: Scenario = {
  name: 'test kit, seven days',
  shows: 'a test that spans 7 days takes less than 1 s, from the start of its cluster to the end',
  fullOnly: true,
  runsAlone: true,
  async run({ toolbox }) {
    const bundle = (name: string) => import(pathToFileURL(join(toolbox.root, `dist/bundle/${name}.js`)).href);
    const [{ startCluster }, { Lease }] = [await bundle('testkit'), await bundle('zookeeper-client')];
    const lines: string[] = [];
    let slowestMs = 0;
    for (const size of SIZES) {
      const [tests, advances]: [number[], number[]] = [[], []];
      for (let round = 0; round < ROUNDS; round++) {
        const beganMs = performance.now();
        advances.push(await passWeek(size, { startCluster, Lease }));
        tests.push(performance.now() - beganMs);
      }
      const first = Math.round(tests[0] ?? 0);
      slowestMs = Math.max(slowestMs, medianOf(tests));
      lines.push(
        `${size.brokers}+${size.zookeeper} servers ${medianOf(tests)} ms (first ${first}, advance ${medianOf(advances)})`,
      );
    }
    assert.ok(slowestMs < LIMIT_MS, `a test took ${LIMIT_MS} ms or more: ${lines.join('; ')}`);
    return lines.join('; ');
  },
};
