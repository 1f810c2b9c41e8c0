import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NAMED_MUTATIONS } from '../mutation/named/index.ts';
import { mutatedSources } from '../mutation/named/mutation.ts';

describe('a named mutation', () => {
  for (const mutation of NAMED_MUTATIONS) {
    it(`${mutation.name} applies exactly once, and names a test or a seed`, () => {
      assert.ok(mutatedSources([mutation]).size > 0);
      assert.ok(mutation.tests?.[0] ?? mutation.simulation);
    });
  }

  it('can be combined with all others', () => {
    assert.doesNotThrow(() => mutatedSources(NAMED_MUTATIONS));
  });

  it('is refused if its text is missing or ambiguous', () => {
    for (const from of ['no such text', 'import']) {
      const edits = [{ file: 'src/zookeeper/zab/learner.ts', from, to: '' }];
      assert.throws(() => mutatedSources([{ name: 'example', edits }]), /instead of once: update example/);
    }
  });
});
