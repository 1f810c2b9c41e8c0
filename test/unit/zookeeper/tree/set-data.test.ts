import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ErrorCode } from '../../../../src/wire/zookeeper/errors.ts';
import { DataTree } from '../../../../src/zookeeper/tree/data-tree.ts';

const change = { version: 1, zxid: 7, timeMs: 1000 };

for (const [kind, path] of [
  ['the root', '/'],
  ['a znode with children', '/zookeeper'],
  ['a leaf', '/zookeeper/quota'],
] as const)
  it(`setData changes the data and the version of ${kind}`, () => {
    const tree = new DataTree();
    assert.equal(tree.setData(path, Buffer.from('new'), change), ErrorCode.OK);
    const node = tree.get(path);
    assert.deepEqual([String(node?.data), node?.stat.version], ['new', 1]);
  });

it('setData of a missing znode returns NONODE', () => {
  assert.equal(new DataTree().setData('/missing', null, change), ErrorCode.NONODE);
});
