import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { judgeReplicas, type ScannedPartition } from '../../../../src/cli/doctor/record-findings.ts';
import { REMEDIES } from '../../../../src/cli/doctor/record-remedies.ts';
import { MAX_DAMAGED_PLACES, type ReplicaScan } from '../../../../src/cli/doctor/replica-scan.ts';
import { repositoryPath } from '../../../support/paths.ts';

const INTACT: ReplicaScan = {
  start: 0,
  next: 20,
  end: 20,
  damage: [],
  hasStalled: false,
  gap: undefined,
  compaction: 'possible',
};
const DAMAGED = { next: 7, damage: [{ from: 7, to: 8, reason: 'its checksum is wrong' }] };

/** The findings for the replicas of brokers 1, 2 and so on, one on each line. */
function judge(scans: Partial<ReplicaScan>[], more: Partial<ScannedPartition> = {}) {
  const partition = {
    topic: 'orders',
    partition: 0,
    isr: [1, 2, 3],
    scans: new Map(scans.map((scan, index) => [index + 1, { ...INTACT, ...scan }])),
    hasUnchecked: false,
    isCompacted: false,
    ...more,
  };
  return judgeReplicas(partition, 'b:1')
    .map(({ verdict, message, remedy }) => `${verdict} ${message} -> ${remedy}`)
    .join('\n');
}

it('the manual has one row for each remedy of doctor --records', () => {
  const page = readFileSync(repositoryPath('docs/operations/recovery.md'), 'utf8');
  const section = page.split('\n## ').find((each) => each.startsWith('Damaged records')) ?? '';
  const rows = Array.from(section.matchAll(/^\| (.+?) \|/gm), ([, row]) => row);
  assert.deepEqual(rows, ['Finding', ...Object.values(REMEDIES).map(({ row }) => row)]);
});

describe('doctor --records says to keep a damaged directory', () => {
  it('while its older records are needed, if the intact replica starts later', () => {
    assert.match(judge([DAMAGED, { start: 5 }]), /Keep .* while you need offsets 0 to 4,/);
  });

  it('until the check passes, if the intact replica has all its offsets', () => {
    assert.match(judge([DAMAGED, {}]), /Keep the old directory until this check passes/);
  });

  it('in place, if the intact replica is not in sync', () => {
    assert.match(judge([DAMAGED, {}], { isr: [1] }), /broker 2 \(not in sync\) -> keep every/);
  });
});

describe('doctor --records with missing offsets in a topic that is not compacted now', () => {
  const gap = { from: 3, to: 6 };
  const KEYLESS = { compaction: 'never' } as const;

  it('cannot tell if one replica may have missed the last cleaning', () => {
    const lines = judge([{ gap }, { gap }, {}]).split('\n');
    assert.equal(lines.length, 2);
    for (const line of lines)
      assert.match(
        line,
        /^warning .* offsets 3 to 5, .* cannot tell .* with offset 3: broker 3 \(in sync\) ->/,
      );
  });

  it('gives no warning if no replica has those offsets', () => {
    assert.match(judge([{ gap }]), /^unknown .* cannot tell/);
  });

  it('names the replicas with gaps as sources for a damaged one', () => {
    const [line] = judge([{ gap, ...DAMAGED }, { gap }]).split('\n');
    assert.match(
      line ?? '',
      /broker 2 \(in sync, if its gaps .* -> if the topic was compacted earlier, stop broker 1/,
    );
  });

  it('calls them damage if the oldest record has no key', () => {
    assert.match(judge([{ gap, ...KEYLESS }, KEYLESS]), /^problem .* offsets: 3 to 5\. .* -> stop broker 1/);
    assert.match(judge([{ gap, ...KEYLESS }]), /consumers already skip offsets 3 to 5/);
  });

  it('cannot tell if the replica may have fetched the gap from a cleaned one', () => {
    assert.doesNotMatch(judge([{ gap, ...KEYLESS }, { gap: { from: 0, to: 6 } }]), /problem/);
  });
});

it('doctor --records does not advise an empty start of _schemas, which would assign schema ids twice', () => {
  assert.doesNotMatch(judge([DAMAGED], { topic: '_schemas' }), /empty|group reset/);
  assert.match(judge([DAMAGED], { topic: '__transaction_state' }), /empty, which loses/);
});

it('doctor --records says when it has not listed all damaged places', () => {
  const damage = Array.from({ length: MAX_DAMAGED_PLACES }, (_, at) => ({
    from: 2 * at,
    to: 2 * at + 1,
    reason: '',
  }));
  assert.match(judge([{ next: 0, end: 100, damage }]), /40 to 40, after which the check ended/);
  assert.doesNotMatch(judge([DAMAGED]), /the check ended/);
});

it('doctor --records advises skipping offsets only if all replicas lack the same ones', () => {
  const lacking = (...ranges: [number, number][]) => ({
    next: 7,
    damage: ranges.map(([from, to]) => ({ from, to, reason: '' })),
  });
  assert.match(judge([lacking([7, 9]), lacking([7, 9])]), /group reset/);
  for (const other of [lacking([7, 8]), lacking([7, 9], [12, 13])])
    assert.doesNotMatch(judge([lacking([7, 9]), other]), /group reset/);
});

it('doctor --records warns of a crash whenever no intact replica is in sync', () => {
  for (const topic of ['orders', '__consumer_offsets'])
    for (const scans of [[DAMAGED], [DAMAGED, { gap: { from: 3, to: 6 } }]])
      assert.match(judge(scans, { topic }), /a crash can delete the records after damage/);
});

it('doctor --records does not name a replica as a source for an offset that it does not have', () => {
  for (const other of [{ start: 8 }, { next: 7, end: 7 }]) {
    const text = judge([DAMAGED, other]);
    assert.match(text, /Intact replicas with offset 7: none/);
    assert.doesNotMatch(text, /Keep the old directory/);
  }
});

describe('doctor --records with a broker that returns no records below the high watermark', () => {
  const STALLED = { next: 12, hasStalled: true };

  it('does not say that consumers skip those offsets', () => {
    const text = judge([STALLED]);
    assert.match(text, /^problem .* group reset .* --to 20"/);
    assert.doesNotMatch(text, /already skip/);
  });

  it('does not advise replacing a damaged replica from it', () => {
    const [line = ''] = judge([DAMAGED, STALLED], { isCompacted: true }).split('\n');
    assert.match(line, /^problem broker 1: .* -> keep every/);
  });
});
