import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rowOf } from '../../../src/console/server/areas/groups-list.ts';

const committed = { offset: 295, end: 300, lag: 5, readers: ['mailer'] };
const stuck = { ...committed, offset: null, lag: null };

function totals(...positions: object[]) {
  const { lag, withoutOffset } = rowOf({ members: [] } as never, positions as never);
  return [lag, withoutOffset];
}

test("a group's row counts the assigned partitions that its lag omits", () => {
  assert.deepEqual(totals(committed, stuck, { ...stuck, end: null }), [5, 2]);
});

test("a group's lag is not marked as partial for empty or unassigned partitions, or if it is unknown", () => {
  assert.deepEqual(totals(committed, { ...stuck, end: 0 }, { ...stuck, readers: [] }), [5, undefined]);
  assert.deepEqual(totals(stuck), [null, undefined]);
});
