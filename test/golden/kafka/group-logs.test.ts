import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { groupCodec } from '../../../src/kafka/coordinator/group/group-codec.ts';
import { listPartitions } from '../../../src/kafka/coordinator/group/state/partitions.ts';
import { batchesIn } from '../../../src/wire/kafka/records/batch.ts';
import { readBatch } from '../../../src/wire/kafka/records/records.ts';
import { conversations } from '../../support/kafka/conversations/index.ts';
import { encodeRecord } from '../../support/kafka/encode-record.ts';
import { GroupHarness } from '../../support/kafka/group-harness.ts';
import { repositoryPath } from '../../support/paths.ts';

const folder = repositoryPath('test/golden/kafka');

/** What 3.9 kept of a consumer group's topics; 4.x only deletes it. */
const PARTITION_METADATA = 4;

interface Described {
  groupId: string;
  groupState: string;
  members: { assignment: { topicPartitions: { partitions: number[] }[] } }[];
}

const sorted = (members: number[][][]) => members.map((topics) => topics.map(String).sort().join(' ')).sort();

for (const { name } of conversations.filter(({ groupLog }) => groupLog)) {
  describe(`the records that Apache 4.3 wrote to __consumer_offsets in ${name}`, () => {
    const bytes = gunzipSync(readFileSync(join(folder, `group-logs/${name}.batches.gz`)));

    it('are read, and written back identically', () => {
      let count = 0;
      for (const { key, value } of [...batchesIn(bytes)].flatMap((batch) => [...readBatch(batch)])) {
        assert(key !== null);
        const record = groupCodec.decode(key, value);
        assert(record !== undefined || key.readInt16BE() === PARTITION_METADATA);
        if (record === undefined || !('kind' in record)) continue;
        const ours = encodeRecord(groupCodec, record);
        assert.deepEqual(ours.key, key);
        assert.deepEqual(groupCodec.decode(ours.key, ours.value), record);
        // Not kept: the version of KRaft's image, and a topic of which a member is to get nothing.
        const isEmptyTarget = record.type === 'target' && record.value?.size === 0;
        if (record.type !== 'pattern' && !isEmptyTarget) assert.deepEqual(ours.value, value, record.type);
        count++;
      }
      assert(count > 20);
    });

    it('yield the groups that Apache described at the end', async () => {
      const harness = new GroupHarness();
      for (const batch of batchesIn(bytes)) harness.log.appendRaw(Buffer.from(batch.bytes()));
      await harness.elect();
      const exchanges: { step: string; answer: { groups: Described[] } }[] = JSON.parse(
        readFileSync(join(folder, `exchanges/${name}.json`), 'utf8'),
      );
      const last = exchanges
        .filter(({ step }) => step.startsWith('at the end'))
        .flatMap(({ answer }) => answer.groups);
      assert(last.length > 0);
      for (const { groupId, groupState, members } of last) {
        const group = harness.shard.findModernGroup(groupId);
        assert(group !== undefined);
        assert.equal(group.state, groupState);
        const held = Array.from(group.members.keys(), (memberId) => {
          const { assigned, revoking } = group.progressOf(memberId);
          return listPartitions(assigned, revoking).map(({ partitions }) => [...partitions]);
        });
        const told = members.map(({ assignment }) =>
          assignment.topicPartitions.map(({ partitions }) => partitions),
        );
        assert.deepEqual(sorted(held), sorted(told));
      }
    });
  });
}
