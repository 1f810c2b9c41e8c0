import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { it } from 'node:test';
import * as facade from '../../../../src/clients/kafkajs/index.ts';
import { startCluster, type TestClusterOptions } from '../../../../src/testkit/index.ts';
import { repositoryPath } from '../../paths.ts';
import type { Library } from '../kafkajs-stage.ts';
import { FaultStage, type Observations, TOPIC } from './fault-stage.ts';

/** A program that must observe the same on kafkajs and on the facade. */
export interface FaultCase {
  readonly name: string;
  readonly cluster?: TestClusterOptions;
  play(stage: FaultStage): Promise<void>;
  readonly differences?: readonly Difference[];
}

export interface Difference {
  /** Text from its entry in docs/clients/kafkajs-differences.md. */
  readonly entry: string;
  /** The observations that differ, as the facade makes them. All others must be equal. */
  readonly facade: Observations;
  /** The same observations on kafkajs. Omit those that depend on timing. */
  readonly kafkajs: Observations;
}

const kafkajs = createRequire(import.meta.url)('kafkajs') as Library;
const DIFFERENCES = readFileSync(repositoryPath('docs/clients/kafkajs-differences.md'), 'utf8');

async function observe(library: Library, { cluster: options, play }: FaultCase): Promise<Observations> {
  const cluster = await startCluster({ topics: { [TOPIC]: 1 }, ...options });
  const stage = new FaultStage(library, cluster);
  try {
    await play(stage);
    return JSON.parse(JSON.stringify(stage.observations));
  } finally {
    await stage.close().finally(() => cluster.close());
  }
}

/** Defines one test for each case. */
export function compareUnderFaults(cases: readonly FaultCase[]): void {
  for (const each of cases) {
    it(each.name, { timeout: 180_000 }, async () => {
      const [theirs, ours] = await Promise.all([
        observe(kafkajs, each),
        observe(facade as unknown as Library, each),
      ]);
      assert.notDeepEqual(theirs, {}, 'the case observes nothing');
      const expected = { kafkajs: { ...theirs }, facade: { ...theirs } };
      for (const difference of each.differences ?? []) {
        assert.ok(
          DIFFERENCES.includes(difference.entry),
          `kafkajs-differences.md lacks "${difference.entry}"`,
        );
        Object.assign(expected.kafkajs, difference.kafkajs);
        Object.assign(expected.facade, difference.facade);
      }
      assert.deepEqual({ kafkajs: theirs, facade: ours }, expected);
    });
  }
}
