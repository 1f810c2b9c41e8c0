import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { readTreeStream } from '../../../../src/zookeeper/persistence/snapshot-reader.ts';
import { treeStream } from '../../../../src/zookeeper/persistence/snapshot-writer.ts';
import { READ_ACL } from '../../../../src/zookeeper/tree/acl-cache.ts';
import { DataTree } from '../../../../src/zookeeper/tree/data-tree.ts';
import { seedRange, sweep, sweepSize } from '../../../support/seeds.ts';

/** Reads and writes every node as an object. */
class WithoutRuns extends DataTree {
  override restoreSiblings(): void {}

  override snapshotNodes(): ReturnType<DataTree['snapshotNodes']> {
    return super.snapshotNodes();
  }
}

const PLAIN = { acl: null, ephemeralOwner: 0n, parentCVersion: -1, zxid: 2 ** 40, timeMs: 1.7e12 };

const writes = fc.array(
  fc.record({
    parent: fc.constantFrom('', '', '/a', '/b', '/é', '/a/a', '/zookeeper'),
    name: fc.constantFrom('a', 'b', 'c', 'ab', 'abc', 'é', 'n'.repeat(400)),
    data: fc.constantFrom(
      null,
      ...[0, 1, 13, 100, 500, 4096, 4097].map((bytes) => Buffer.alloc(bytes, 'däta')),
    ),
    acl: fc.constantFrom(null, READ_ACL),
    ephemeralOwner: fc.constantFrom(0n, 0n, 0n, 0n, 5n, 5n << 32n),
  }),
  { maxLength: 80, size: 'max' },
);

function chunksOf(tree: DataTree, chunkBytes: number): Buffer[] {
  return [...treeStream(tree, [], { chunkBytes, pauseMs: 0 })];
}

/** The resulting tree contents, or why the bytes are rejected. */
async function loaded(tree: DataTree, bytes: Buffer, pieceBytes = bytes.length): Promise<unknown> {
  async function* pieces(): AsyncGenerator<Buffer> {
    for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes);
  }
  return readTreeStream(pieces(), tree, 100_000).then(() => contentOf(tree), String);
}

function contentOf(tree: DataTree): unknown {
  const nodes = Array.from(tree.snapshotNodes(), ([path, { data, acl, stat, digest }]) => [
    path,
    data,
    acl,
    stat,
    digest,
  ]);
  return [nodes, tree.nodeCount, tree.digest, tree.approximateDataBytes, tree.aclCount, tree.ephemeralCount];
}

function siblings(count: number): DataTree {
  const tree = new DataTree();
  for (let i = 0; i < count; i++) tree.createNode({ path: `/${i}`, data: Buffer.from('data'), ...PLAIN });
  return tree;
}

describe('runs of leaves in a snapshot', () => {
  it('are written and read as single nodes are', async () => {
    await fc.assert(
      fc.asyncProperty(
        writes,
        fc.integer({ min: 50, max: 20_000 }),
        fc.boolean(),
        async (all, bytes, digest) => {
          const [tree, plain] = [new DataTree({ digest }), new WithoutRuns({ digest })];
          for (const [version, { parent, name, ...rest }] of all.entries()) {
            const path = `${parent}/${name}`;
            for (const each of [tree, plain]) {
              each.setData(path, rest.data, { version, zxid: 2 ** 41, timeMs: 1.8e12 });
              each.createNode({ path, ...PLAIN, ...rest });
            }
          }
          const chunks = chunksOf(tree, bytes);
          assert.deepEqual(chunks, chunksOf(plain, bytes));
          assert.deepEqual(
            await loaded(new DataTree({ digest }), Buffer.concat(chunks), bytes),
            contentOf(plain),
          );
        },
      ),
      { numRuns: sweepSize(100, 20) },
    );
  });

  it('are taken or refused as single nodes are, whichever byte is damaged', async () => {
    const whole = Buffer.concat(chunksOf(siblings(3), 1000));
    const [first, second] = [whole.indexOf('/1') - 4, whole.indexOf('/2') - 4];
    // The quick tests damage each byte of one node.
    for (const at of sweep(seedRange(first, whole.length - 1), second - first)) {
      for (const byte of sweep([0xff, 0x2f, 0, 0x30], 2)) {
        const bytes = Buffer.from(whole).fill(byte, at, at + 1);
        assert.deepEqual(await loaded(new DataTree(), bytes), await loaded(new WithoutRuns(), bytes));
      }
    }
  });

  it('make objects of hardly any node', async (t) => {
    const tree = siblings(sweepSize(5000, 1500));
    assert.ok([...tree.snapshotNodes({ roomBytes: () => 100_000, take: () => undefined })].length < 20);
    const copy = new DataTree();
    const { mock } = t.mock.method(copy, 'restoreNode');
    assert.deepEqual(await loaded(copy, Buffer.concat(chunksOf(tree, 100_000))), contentOf(tree));
    assert.ok(mock.callCount() < 20);
  });
});
