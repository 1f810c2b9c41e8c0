import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Findings, LessonId } from '../../../src/console/api/lessons.ts';
import { openLab } from '../../support/lab.ts';
import { LESSON_STEPS, PLANTED } from '../../support/lesson-steps.ts';

let lab: Awaited<ReturnType<typeof openLab>>;
before(async () => {
  lab = await openLab();
});
after(() => lab.close());

async function complete<Id extends LessonId>(lesson: Id): Promise<Findings[Id]> {
  const { caller, control } = lab;
  const check = () => caller.call('lab.checkLesson', { lesson });
  await caller.call('lab.startLesson', { lesson });
  await LESSON_STEPS[lesson]({
    caller,
    control,
    waitsBeforeSteps: false,
    act: (action) => caller.call('lab.actInLesson', { lesson, action }),
    addConsumer: (group) => caller.call('lab.addConsumer', { group }),
    skip: () => caller.call('lab.skip', {}),
    check: () => check().then((result) => ('missing' in result ? result.missing : null)),
  });
  const result = await check();
  assert.ok('findings' in result);
  return result.findings as Findings[Id];
}

describe("a lesson's check fails until each step is taken, and then reports", () => {
  it('the record that was lost with acks=1, and none with acks=all', async () => {
    const { records, fromOffset, toOffset, oldLeader, newLeader } = await complete('acks');
    assert.deepEqual(
      records.map(({ value, acks, isLost }) => [value, acks, isLost]),
      [
        ['A1', 1, false],
        ['A2', 1, true],
        ['B1', 'all', false],
        ['B2', 'all', false],
      ],
    );
    assert.deepEqual([fromOffset, toOffset], [4, 2]);
    assert.notEqual(newLeader, oldLeader);
  });

  it('the winners of the first and the next election', async () => {
    const { first, next } = await complete('election');
    assert.deepEqual([first.leader, first.reason, first.candidates.map(({ id }) => id)], [2, 'id', [2, 1]]);
    assert.deepEqual(next.candidates.map(({ id }) => id).sort(), [1, 3]);
    assert.equal(next.leader, next.candidates[0]?.id);
    assert.ok(next.epoch > first.epoch);
  });

  it('that only the writes with a majority exist', async () => {
    const { writes } = await complete('majority');
    assert.deepEqual(
      writes.map(({ voters, error, exists }) => [voters, error, exists]),
      [
        [3, null, true],
        [2, null, true],
        [1, 'CONNECTIONLOSS', false],
      ],
    );
  });

  it('the worker that replaced the master', async () => {
    const found = await complete('master');
    assert.deepEqual([found.before, found.timeoutMs], ['worker-1', 15_000]);
    assert.match(found.after, /^worker-[23]$/);
  });

  it("Kafka's znodes", async () => {
    const { znodes, lostBroker } = await complete('znodes');
    const at = (path: string) => znodes.find((znode) => znode.path === path);
    assert.deepEqual(
      [lostBroker, at('/brokers/ids')?.content, at('/controller')?.isEphemeral],
      [2, '1, 3', true],
    );
    assert.match(at('/brokers/topics/payments/partitions/0/state')?.content ?? '', /"isr":/);
  });

  it('the new controller, and leaders from the ISR', async () => {
    const found = await complete('failover');
    assert.notEqual(found.after, found.before);
    assert.ok(found.moves.some(({ partition }) => partition.startsWith('orders-')));
    for (const { leader, previousIsr, isr } of found.moves)
      assert.ok(previousIsr.includes(leader) && !isr.includes(found.before));
  });

  it('a key that moved, and the order within each partition', async () => {
    const { partitions, moved } = await complete('keys');
    const values = partitions.map((records) => records.map((record) => Number(record.split(':')[1])));
    assert.deepEqual([values.length, values.flat().length], [4, 16]);
    for (const each of values)
      assert.deepEqual(
        each,
        each.toSorted((a, b) => a - b),
      );
    for (const partition of [moved.from, moved.to])
      assert.ok(partitions[partition]?.some((record) => record.startsWith(`${moved.key}:`)));
  });

  it('one partition for each member of a group, and all for another group', async () => {
    const { members, moved } = await complete('groups');
    assert.deepEqual(
      members.map(({ group, partitions }) => [group, partitions.length]),
      [...Array(3).fill(['billing', 1]), [PLANTED, 3]],
    );
    assert.ok(moved.some(({ to }) => to === 'consumer-3'));
  });
});

describe('a lesson', () => {
  it('starts again from its starting state, and refuses the calls of other lessons', async () => {
    const { caller } = lab;
    await complete('keys');
    await caller.call('lab.startLesson', { lesson: 'keys' });
    assert.deepEqual(await caller.call('lab.checkLesson', { lesson: 'keys' }), { missing: 'records' });
    await assert.rejects(caller.call('lab.checkLesson', { lesson: 'acks' }), { code: 'WRONG_STATE' });
    await assert.rejects(caller.call('lab.actInLesson', { lesson: 'keys', action: 'write' }), {
      code: 'NOT_FOUND',
    });
  });

  it('ends with a reset', async () => {
    await lab.caller.call('lab.startLesson', { lesson: 'election' });
    assert.equal((await lab.state()).lesson, 'election');
    await lab.caller.call('lab.reset', {});
    assert.equal((await lab.state()).lesson, null);
  });
});
