import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CommitsInFlight } from '../../../../src/kafka/coordinator/group/state/commits-in-flight.ts';

it('a partition is in flight until its last commit has completed', () => {
  const commitOf = (...partitions: number[]) => partitions.map((partition) => ({ topic: 'a', partition }));
  const [first, second] = [commitOf(0, 1), commitOf(1, 2)];
  const commits = new CommitsInFlight();
  const expect = (...partitions: number[]) => {
    assert.deepEqual(
      [0, 1, 2].filter((each) => commits.has('a', each)),
      partitions,
    );
    assert.deepEqual([...commits.partitions()], commitOf(...partitions));
  };
  commits.add(first);
  expect(0, 1);
  commits.add(second);
  expect(0, 1, 2);
  commits.delete(first);
  expect(1, 2);
  commits.delete(second);
  expect();
});
