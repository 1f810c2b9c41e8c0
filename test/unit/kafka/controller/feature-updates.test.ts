import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type FeatureChange, updateFeatures } from '../../../../src/kafka/controller/feature-updates.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { MemoryControllerStore } from '../../../support/kafka/memory-controller-store.ts';

async function update(feature: string, level: number, change: FeatureChange, enabled = true) {
  const store = new MemoryControllerStore();
  store.features = {
    node: {
      enabled,
      features: new Map([
        ['a', 2],
        ['b', 1],
      ]),
    },
  };
  const [outcome] = await updateFeatures(store.election, [{ feature, level, change }]);
  return { writes: store.writes, ...outcome };
}

describe('UpdateFeatures, with feature "a" at level 2', () => {
  it('deletes a feature that is downgraded to level 0', async () => {
    assert.deepEqual(await update('a', 0, 'safeDowngrade'), {
      writes: ['features: b'],
      feature: 'a',
      errorCode: 0,
      errorMessage: null,
    });
  });

  it('ignores the features of a disabled znode', async () => {
    assert.match((await update('a', 0, 'safeDowngrade', false)).errorMessage ?? '', /non-existing/);
  });

  const refusals: [feature: string, level: number, change: FeatureChange, message: RegExp][] = [
    ['', 1, 'upgrade', /can not be empty/],
    ['a', 0, 'unknown', /unknown upgrade type/],
    ['a', 0, 'upgrade', /less than 1/],
    ['c', 0, 'safeDowngrade', /non-existing/],
    ['a', 2, 'upgrade', /not upgrade .* same value/],
    ['a', 2, 'safeDowngrade', /not downgrade .* same value/],
    ['a', 1, 'upgrade', /without setting the downgradeType/],
    ['a', 3, 'safeDowngrade', /can not be greater/],
    ['a', 1, 'safeDowngrade', /not supported/],
    ['a', 3, 'upgrade', /not supported/],
    ['c', 1, 'upgrade', /not supported/],
  ];
  for (const [feature, level, change, message] of refusals) {
    it(`refuses the change "${change}" of "${feature}" to level ${level}`, async () => {
      const { writes, errorCode, errorMessage } = await update(feature, level, change);
      assert.deepEqual([writes, errorCode], [[], ErrorCode.INVALID_REQUEST]);
      assert.match(errorMessage ?? '', message);
    });
  }
});
