import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { alternateByRack } from '../../../../src/kafka/controller/replica-assignment.ts';

describe('Rack-aware replica assignment', () => {
  it('alternates between the racks in the order of their names', () => {
    assert.deepEqual(
      alternateByRack(
        new Map([
          [1, 'b'],
          [2, 'a'],
          [3, 'c'],
          [4, 'a'],
        ]),
      ),
      [2, 1, 3, 4],
    );
  });
});
