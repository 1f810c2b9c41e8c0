import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { after, before, describe, it, type TestContext } from 'node:test';
import { startCluster, type TestCluster } from '../../../src/testkit/index.ts';
import { launcher } from '../../support/command.ts';

/** More than a pipe holds. */
const LARGE = 'x'.repeat(900_000);

describe('commands whose output is read slowly', { timeout: 120_000, concurrency: true }, () => {
  let cluster: TestCluster;
  before(async () => {
    const topics = { large: 1, lines: 1 };
    cluster = await startCluster({ topics, logLevel: 'silent', assertionTimeout: '60 s' });
    for (const key of 'abcd') await cluster.topic('large').produce({ key, value: LARGE });
  });
  after(() => cluster.close());

  function start(t: TestContext, line: string) {
    const args = [launcher('streamkeeper'), ...line.split(' '), '-b', cluster.bootstrapServers];
    const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    t.after(() => child.kill('SIGKILL'));
    return { child, exited: once(child, 'exit') };
  }

  /** Starts a group member, and reads none of its output during several auto-commit intervals. */
  async function stalledMember(t: TestContext, group: string, count: number) {
    const settings = `-X client.id=${group} -X heartbeat.interval.ms=50 -X auto.commit.interval.ms=50`;
    const started = start(t, `consume large -g ${group} -o beginning -n ${count} -f %k%s ${settings}`);
    await once(started.child.stdout, 'readable');
    await cluster.faults.on({ api: 'Heartbeat', clientId: group }).delay(1).hit(10);
    return started;
  }

  const committed = async (group: string) => (await cluster.group(group).offsets())['large-0'] ?? 0;

  for (const count of [1, 4])
    it(`consume -g -n ${count} does not commit a record that it could not write`, async (t) => {
      const { child, exited } = await stalledMember(t, `closed-${count}`, count);
      child.stdout.destroy();
      assert.deepEqual(await exited, [0, null]);
      assert.equal(await committed(`closed-${count}`), 0);
    });

  it('consume -g takes part in a rebalance while it waits, and prints each record once', async (t) => {
    const { child, exited } = await stalledMember(t, 'slow', 4);
    const other = cluster.consumer({ groupId: 'slow' });
    other.subscribe(['lines']);
    while (other.assignment().length === 0) await other.poll({ timeoutMs: 20 });
    const printed = await text(child.stdout);
    assert.deepEqual([printed.replace(/x+/g, ''), printed.length], ['abcd', 4 + 4 * LARGE.length]);
    assert.deepEqual(await exited, [0, null]);
    assert.equal(await committed('slow'), 4);
  });

  it('produce --json takes all its input before its results are read', async (t) => {
    const { child, exited } = start(t, 'produce lines --json -X buffer.memory=262144');
    await once(child.stdin.end(`${'x'.repeat(200)}\n`.repeat(12_000)), 'finish');
    assert.equal((await text(child.stdout)).trimEnd().split('\n').length, 12_000);
    assert.deepEqual(await exited, [0, null]);
  });
});
