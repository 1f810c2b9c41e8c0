import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cellsOf } from '../compat/comparison/cells.ts';
import { compareCell } from '../compat/comparison/compare-cell.ts';

describe('the cells of a comparison table', () => {
  const values = ['x', 'y', 'z'];
  const conditions = { a: values, b: values, c: values, d: values };

  it('are all possible combinations', () => {
    assert.equal(cellsOf({ conditions, isPossible: ({ a, b }) => a !== b }).length, 54);
  });

  it('can be reduced to fewer that have every triple', () => {
    const cells = cellsOf({ conditions, combinations: 3 });
    assert.ok(cells.length < 45);
    for (const omitted of Object.keys(conditions))
      assert.equal(new Set(cells.map((cell) => JSON.stringify({ ...cell, [omitted]: '' }))).size, 27);
  });
});

describe('the comparison of a cell', () => {
  const measures = { lost: (value: unknown, other: unknown) => Number(value) > Number(other) };
  const side = (runs: number[]) => ({
    name: 'a side',
    observe: async (_: unknown, seed: number) => ({ lost: runs[seed - 1] ?? assert.fail('a needless run') }),
  });
  for (const [rule, runs, verdicts] of [
    ['runs once if the sides agree', [1], []],
    ['reports a worse result that repeats', [2, 2], ['worse']],
    ['reports a better result that repeats', [0, 1, 0], ['better']],
    ['ignores a difference that does not repeat', [2, 1, 1], []],
  ] satisfies [string, number[], string[]][]) {
    it(rule, async () => {
      const found = await compareCell({ measures }, {}, side(runs), side([1, 1, 1]));
      assert.deepEqual(
        found?.map(({ verdict }) => verdict),
        verdicts,
      );
    });
  }

  it('repeats a long cell only if it is worse', async () => {
    const verdictsOf = async (runs: number[]) =>
      (await compareCell({ measures, hasLongCells: true }, {}, side(runs), side([1, 1, 1])))?.map(
        ({ verdict }) => verdict,
      );
    assert.deepEqual(await verdictsOf([0]), ['better']);
    assert.deepEqual(await verdictsOf([2, 1, 1]), []);
    assert.deepEqual(await verdictsOf([2, 2]), ['worse']);
  });
});
