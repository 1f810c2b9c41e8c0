import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PartitionMap } from '../../../src/wire/kafka/partition-map.ts';

it('PartitionMap finds the partitions of a topic that is created, deleted and created again between lookups', () => {
  const map = new PartitionMap<string>();
  const orders = { topic: 'orders', partition: 2 };
  assert.equal(map.get('orders', 2), undefined);
  map.set(orders, 'first');
  assert.equal(map.get('orders', 2), 'first');
  map.delete(orders);
  assert.equal(map.get('orders', 2), undefined);
  map.set(orders, 'second');
  assert.equal(map.get('orders', 2), 'second');
  assert.equal(map.get('other', 2), undefined);
  assert.deepEqual([...map.values()], ['second']);
});
