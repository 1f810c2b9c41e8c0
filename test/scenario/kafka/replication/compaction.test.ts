import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readBatch } from '../../../../src/wire/kafka/records/records.ts';
import { batchesOf, compactedConfig, dataOf, keyedBatch } from '../../../support/kafka/compaction.ts';
import { endMarker } from '../../../support/kafka/log-batches.ts';
import { ReplicaCluster } from '../../../support/kafka/replica-cluster.ts';
import { settle } from '../../../support/settle.ts';

/** Broker 3 has a value and an open transaction, and is offline when the value is deleted and the transaction aborted. */
async function withOfflineReplica() {
  const log = compactedConfig({ deleteRetentionMs: 1 });
  const cluster = await ReplicaCluster.start(3, { log, replicaLagTimeMaxMs: 1e9 });
  const append = async (records: Buffer) => {
    cluster.node(cluster.state.leader).partition.append(records, 1, 'coordinator');
    // Followers get the high watermark with their next fetch.
    await cluster.run(1200);
  };
  /** Three cleaner passes: for the records, for their marker's delete horizon, and for expired data. */
  const clean = async () => {
    for (let round = 0; round < 3; round++) {
      if (cluster.node(cluster.state.leader).isUp) await append(keyedBatch({ records: [['filler', 'x']] }));
      for (const node of cluster.nodes)
        if (node.isUp && node.log.cleanable.segments.active.sizeBytes > 0) node.log.roll();
      for (let turn = 0; turn < 100; turn++) {
        cluster.time.advance(turn === 0 ? 15_000 : 0);
        await settle();
      }
    }
  };
  /** A broker's records other than the filler. */
  const contentOf = (id: number) => {
    const { log } = cluster.node(id);
    const markers = batchesOf(log).flatMap((batch) => (batch.isControl ? [...readBatch(batch)] : []));
    return [...dataOf(log).filter((line) => !line.includes('filler')), ...markers.map(() => 'marker')];
  };
  await append(keyedBatch({ records: [['a', 'deleted']] }));
  await append(
    keyedBatch({ records: [['b', 'aborted']], producerId: 7n, baseSequence: 0, transactional: true }),
  );
  await cluster.stopNode(3);
  cluster.elect(1, { isr: [1, 2] });
  // With a new producer epoch, as after a timeout: otherwise the marker stays for as long as the producer is active.
  await append(endMarker('ABORT', 7n, { producerEpoch: 1 }));
  await append(keyedBatch({ records: [['a', null]] }));
  return { cluster, clean, contentOf };
}

describe('tombstones and transaction markers', () => {
  it('stay on the leader and its followers until a replica that was offline has them', async () => {
    const { cluster, clean, contentOf } = await withOfflineReplica();
    await clean();
    for (const id of [1, 2]) assert.deepEqual(contentOf(id), ['3 a=null', 'marker'], `broker ${id}`);
    await cluster.startNode(3);
    await cluster.until('it is in sync', () => cluster.state.isr.length === 3);
    cluster.elect(3);
    await clean();
    for (const id of [1, 2, 3]) assert.deepEqual(contentOf(id), [], `broker ${id}`);
    await cluster.close();
  });

  it('stay on a broker that has restarted and has no role yet', async () => {
    const { cluster, clean, contentOf } = await withOfflineReplica();
    await clean();
    await cluster.stopNode(1);
    await cluster.stopNode(2);
    await cluster.node(2).start();
    const { log } = cluster.node(2);
    log.cleanable.cleanedOffset = 0;
    await clean();
    assert.ok(log.cleanable.cleanedOffset > 3);
    assert.deepEqual(contentOf(2), ['3 a=null', 'marker']);
    await cluster.close();
  });
});
