import assert from 'node:assert/strict';
import { it } from 'node:test';
import { waitingFindings } from '../../../../src/cli/doctor/waiting-partitions.ts';

it('doctor advises starting the stopped brokers before an election for all partitions', () => {
  const summary = (unknownOfLast: number[]) =>
    waitingFindings(
      Array.from({ length: 9 }, (_, partition) => ({
        topic: 'orders',
        partition,
        lostOn: 1,
        isIsrStopped: false,
        best: { brokerId: 2, endOffset: 10 },
        unknown: partition === 8 ? unknownOfLast : [],
        preferredByApache: [],
        command: 'kafka-leader-election.sh',
      })),
    ).at(-1)?.remedy;
  assert.match(summary([]) ?? '', /^elect .*give up any records.*--all-topic-partitions/);
  assert.match(summary([3]) ?? '', /^start broker 3, .*if that is not possible, .*--all-topic-partitions/);
});
