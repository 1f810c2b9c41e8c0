import assert from 'node:assert/strict';
import { it } from 'node:test';
import { INTRODUCTION_STEPS } from '../../../src/console/api/lessons.ts';
import { openSimulatedLab } from '../../support/simulated-lab.ts';

const lesson = 'introduction';

it('the introduction takes one step at a time, and the cluster does what each step says', async () => {
  await using lab = await openSimulatedLab();
  const act = () => lab.call('lab.actInLesson', { lesson, action: 'nextStep' });
  const revealed = async () => (await lab.call('lab.state', {})).revealed;
  const next = async () => {
    assert.deepEqual(await lab.call('lab.checkLesson', { lesson }), { missing: 'steps' });
    await lab.during(act());
    const { picture } = await lab.call('lab.picture', {});
    const keys = picture.partitions.map(({ replicas }) =>
      replicas.map(({ log }) => log?.records.map(({ key }) => key).join(' ')),
    );
    return { ...picture, keys };
  };
  await lab.call('lab.startLesson', { lesson });
  assert.deepEqual(await revealed(), []);

  const first = act();
  await assert.rejects(act(), /still running/);
  assert.deepEqual(await revealed(), ['record']);
  await lab.during(first);
  assert.deepEqual((await next()).keys, [['ana bo ana']]);
  assert.deepEqual((await next()).keys, [['ana bo ana ana'], ['li tom li']]);
  assert.deepEqual((await next()).consumers.map(({ partitions }) => partitions).sort(), [[0], [1]]);
  const { keys, znodes } = await next();
  assert.deepEqual(keys, [Array(3).fill('ana bo ana ana bo ana'), Array(3).fill('li tom li tom')]);
  assert.deepEqual(znodes, []);
  assert.ok((await next()).znodes.some(({ path, exists }) => path === '/controller' && exists));

  assert.deepEqual(await revealed(), INTRODUCTION_STEPS);
  await assert.rejects(act(), /no more steps/);
  assert.ok('findings' in (await lab.call('lab.checkLesson', { lesson })));
});
