import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { crc32 } from 'node:zlib';
import fc from 'fast-check';
import { Nodes } from '../../../../src/zookeeper/tree/nodes.ts';
import { DataNode, newStat } from '../../../../src/zookeeper/tree/packed/data-node.ts';
import { nodeDigest } from '../../../../src/zookeeper/tree/tree-digest.ts';

const nodeOf = (text: string): DataNode => new DataNode(Buffer.from(text), 1, newStat(1, 1, 0n));

function nodesAt(...paths: string[]): Nodes {
  const nodes = new Nodes();
  for (const path of ['/', ...paths]) assert.ok(nodes.add(path, nodeOf(path)));
  return nodes;
}

describe('the nodes of a tree', () => {
  it('give back every field, whatever the data is', () => {
    const [long, int] = [fc.maxSafeInteger(), fc.integer()];
    const stats = fc.record({
      czxid: long,
      mzxid: long,
      pzxid: long,
      ctime: long,
      mtime: long,
      version: int,
      cversion: int,
      aversion: int,
      ephemeralOwner: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
    });
    const everyByte = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
    const contents = [null, ...[0, 1, 256, 4096, 4097].map((bytes) => Buffer.alloc(bytes, everyByte))];
    fc.assert(
      fc.property(stats, long, int, (stat, acl, digest) => {
        const nodes = nodesAt();
        const given = contents.map((data, at) => {
          const node = new DataNode(data, acl, { ...stat });
          node.digest = digest >>> 0;
          nodes.add(`/${at}`, node);
          return node;
        });
        assert.deepEqual(
          given.map((_, at) => nodes.get(`/${at}`)),
          given,
        );
      }),
    );
  });

  it('keep a stat that differs from that of a new node in one field alone', () => {
    const nodes = nodesAt('/a');
    for (const field of Object.keys(nodeOf('').stat)) {
      const node = nodeOf('data');
      Object.assign(node.stat, { [field]: field === 'ephemeralOwner' ? 2n : 2 });
      nodes.put('/a', node);
      assert.deepEqual(nodes.get('/a'), node);
    }
  });

  it('keep no hold on the buffer that the small data of a leaf came in', () => {
    const nodes = nodesAt();
    const request = Buffer.from('head data tail');
    nodes.add('/a', new DataNode(request.subarray(5, 9), 1, newStat(1, 1, 0n)));
    request.fill(0);
    assert.equal(String(nodes.get('/a')?.data), 'data');
  });

  it('are not found by paths that only look like theirs', () => {
    const nodes = nodesAt('/a', '/a/b');
    for (const path of ['a', '//a', '/a/', '/a//b', '//', 'a/b'])
      assert.equal(nodes.get(path), undefined, path);
    for (const path of ['c', '//c', '/c/d']) assert.equal(nodes.add(path, nodeOf('')), false, path);
  });

  it('keep their order when they change or get children', () => {
    const nodes = nodesAt('/a', '/ab', '/c', '/a/x', '/ab/y', '/a/x/z');
    nodes.put('/ab/y', nodeOf('new'));
    assert.deepEqual(
      Array.from(nodes.walk('/'), ([, { data }]) => String(data)),
      ['/', '/a', '/a/x', '/a/x/z', '/ab', 'new', '/c'],
    );
    assert.deepEqual(
      ['/a', '/ab', '/c'].map((path) => nodes.countBelow(path)),
      [2, 1, 0],
    );
  });

  it('count once what a snapshot lists twice', () => {
    const nodes = nodesAt('/a', '/a/b', '/a/b/c', '/a', '/a/b', '/a/b/c');
    assert.equal(nodes.size, 4);
    assert.equal([...nodes.walk('/')].length, 4);
  });
});

describe('the digest of a node', () => {
  it('is the checksum of path, data and stat at every size', () => {
    for (const path of ['/é€', `/${'€'.repeat(3000)}`]) {
      for (const bytes of [0, 1, 255, 256, 257, 100_000]) {
        const data = Buffer.alloc(bytes, 'data');
        const whole = Buffer.concat([Buffer.from(path), data, Buffer.alloc(60)]);
        assert.equal(nodeDigest(path, data, newStat(0, 0, 0n)), crc32(whole));
      }
    }
  });
});
