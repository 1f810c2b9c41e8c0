import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Env } from '../../../../src/env/env.ts';
import { MetadataCache } from '../../../../src/kafka/metadata/metadata-cache.ts';
import { firstMetadata } from '../../../../src/kafka/server/startup/first-metadata.ts';

for (const [name, brokerId, kraftControllerEpoch, expected] of [
  ['its own controller', 0, -1, [/^waiting for metadata from the controller/]],
  ['another broker', 3000, -1, [/^waiting for metadata from the controller/, /^no controller has reached/]],
  ['a KRaft controller', 3000, 1, [/belongs to a KRaft controller/, /belongs to a KRaft controller/]],
] as const) {
  test(`a broker that waits for ${name} says so after a second`, () => {
    const warnings: string[] = [];
    const due: [number, () => void][] = [];
    const set = (ms: number, action: () => void) => void due.push([ms, action]);
    const env = { timers: { after: set, every: set }, log: { warn: (text: string) => warnings.push(text) } };
    const lastSeen = { brokerId, kraftControllerEpoch };
    const broker = { brokerId: 0, bootstrapServers: 'a:9092' };
    void firstMetadata(env as unknown as Env, new MetadataCache(), broker, { lastSeen }, false);
    assert.equal(due[0]?.[0], 1000);
    for (const [index, text] of expected.entries()) {
      due[index]?.[1]();
      assert.match(warnings[index] ?? '', text);
    }
  });
}
