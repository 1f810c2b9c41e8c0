import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import { OpCode } from '../../../../src/wire/zookeeper/op-codes.ts';
import {
  CreateRequest,
  DeleteRequest,
  SetACLRequest,
  SetDataRequest,
} from '../../../../src/wire/zookeeper/protocol.ts';
import { decodeTxnEntry, encodeTxnEntry } from '../../../../src/wire/zookeeper/txn-entry.ts';
import { readTreeStream } from '../../../../src/zookeeper/persistence/snapshot-reader.ts';
import { treeStream } from '../../../../src/zookeeper/persistence/snapshot-writer.ts';
import { AccessControl } from '../../../../src/zookeeper/pipeline/access-control.ts';
import { Preparer } from '../../../../src/zookeeper/pipeline/prepare.ts';
import type { Request } from '../../../../src/zookeeper/pipeline/request.ts';
import { ZxidSource } from '../../../../src/zookeeper/pipeline/zxid.ts';
import { SessionTracker } from '../../../../src/zookeeper/session/session-tracker.ts';
import { applyTxn } from '../../../../src/zookeeper/tree/apply-txn.ts';
import { DataTree } from '../../../../src/zookeeper/tree/data-tree.ts';
import { sweepSize } from '../../../support/seeds.ts';
import { treeLines } from '../../../support/zookeeper/zk-ensemble.ts';

const PATHS = [
  '/p',
  '/p/a',
  '/p/a/x',
  '/p/b',
  '/q',
  '/q/a',
  '/zookeeper/quota/p',
  '/zookeeper/quota/p/zookeeper_limits',
  '/zookeeper/quota/p/zookeeper_stats',
];
const ACLS = ['a:x', 'b:x', 'c:x'].map((id) => [{ perms: 31, id: { scheme: 'digest', id } }]);
const MAX_BYTES = 1_000_000;
const SEEDS = sweepSize(250, 80);

/** A server that gets random writes to a few paths, and remembers its log. */
class Writes {
  readonly tree = new DataTree({ extendedTypes: true });
  readonly log: Buffer[] = [];
  readonly random: SimRandom;
  private readonly sessions = new SessionTracker({ tickMs: 1000, nowMs: 0, firstSessionId: 1n });
  private readonly preparer: Preparer;
  private sessionIds: bigint[] = [];
  private count = 0;

  constructor(seed: number) {
    this.random = new SimRandom(seed);
    this.preparer = new Preparer({
      tree: this.tree,
      sessions: this.sessions,
      access: new AccessControl({ skipAcl: true, superDigest: undefined, digestAlgorithm: 'sha1' }),
      zxids: new ZxidSource(0),
      maxTxnBytes: 1_000_000,
      enforceQuota: false,
      reconfigEnabled: false,
      ensemble: undefined,
    });
    this.sessionIds = [this.sessions.create(10_000, 0), this.sessions.create(10_000, 0)];
  }

  private pick<T>(choices: readonly T[]): T {
    return choices[this.random.below(choices.length)] as T;
  }

  some(most: number): void {
    for (let left = this.random.below(most + 1); left > 0; left--) this.one();
  }

  private one(): void {
    const path = this.pick(PATHS);
    const data = Buffer.from(`${this.count++}`);
    const acl = this.pick(ACLS);
    const sessionId = this.pick(this.sessionIds);
    const kind = this.random.float();
    if (kind < 0.45) {
      const flags = this.pick([0, 0, 0, 1, 2]);
      this.submit(sessionId, OpCode.create, CreateRequest.encode({ path, data, acl, flags }));
    } else if (kind < 0.8) {
      this.submit(sessionId, OpCode.delete, DeleteRequest.encode({ path, version: -1 }));
    } else if (kind < 0.9 && !path.startsWith('/zookeeper')) {
      this.submit(sessionId, OpCode.setData, SetDataRequest.encode({ path, data, version: -1 }));
    } else if (kind < 0.96) {
      this.submit(sessionId, OpCode.setACL, SetACLRequest.encode({ path, acl, version: -1 }));
    } else {
      this.submit(sessionId, OpCode.closeSession, Buffer.alloc(0));
      this.sessionIds = this.sessionIds.filter((id) => id !== sessionId);
      this.sessionIds.push(this.sessions.create(10_000, 0));
    }
  }

  private submit(sessionId: bigint, type: number, body: Buffer): void {
    const request: Request = {
      sessionId,
      cxid: this.count,
      type,
      body,
      client: undefined,
      identities: [],
      owner: undefined,
      receivedMs: 0,
    };
    this.preparer.prepare(request, { wallMs: this.count, monotonicMs: 0 });
    if (request.entry === undefined) return;
    this.log.push(encodeTxnEntry(request.entry));
    applyTxn(this.tree, request.entry);
    this.preparer.changes.applied(request.entry.header.zxid);
  }
}

/** The state by which trees are compared: nodes with their stats, the digest, and the auxiliary data. */
function contentOf(tree: DataTree): unknown {
  return {
    lines: treeLines(tree),
    nodes: tree.nodeCount,
    digest: tree.digest,
    ephemerals: [...tree.sessionsWithEphemerals()].map(([id, paths]) => [id, [...paths].sort()]).sort(),
    quotas: [...tree.quotaPaths()],
    acls: tree.aclCount,
    dataBytes: tree.approximateDataBytes,
  };
}

/** Serializes the tree node by node while it changes, deserializes it, and replays the log over it. */
async function rebuilt(writes: Writes): Promise<DataTree> {
  writes.some(20);
  const zxid = writes.tree.lastProcessedZxid;
  const chunks: Buffer[] = [];
  for (const chunk of treeStream(writes.tree, [], { chunkBytes: 1, pauseMs: 0 })) {
    chunks.push(chunk);
    writes.some(12);
  }
  writes.some(3);
  const copy = new DataTree({ extendedTypes: true });
  await readTreeStream(inTurn(chunks), copy, MAX_BYTES);
  copy.lastProcessedZxid = zxid;
  for (const payload of writes.log) {
    const entry = decodeTxnEntry(payload);
    if (entry.header.zxid > zxid) applyTxn(copy, entry);
  }
  return copy;
}

async function* inTurn(chunks: readonly Buffer[]): AsyncGenerator<Buffer> {
  yield* chunks;
}

/** How copies differ from their originals. */
async function differences(): Promise<string[]> {
  const different: string[] = [];
  for (let seed = 1; seed <= SEEDS; seed++) {
    const writes = new Writes(seed);
    const copy = await rebuilt(writes);
    try {
      assert.deepEqual(contentOf(copy), contentOf(writes.tree));
    } catch (error) {
      different.push(`seed ${seed}: ${String(error)}`);
    }
  }
  return different;
}

describe('a tree that changes while it is written out', () => {
  it('is the same once the log has been replayed over what was written', async () => {
    assert.deepEqual(await differences(), []);
  });
});
