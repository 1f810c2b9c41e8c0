import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, it, type TestContext } from 'node:test';
import { Workspace } from '../../../tools/workspace.ts';
import { launcher } from '../../support/command.ts';

const START = 'start --json --stop-on-stdin-close --no-console --no-metrics'.split(' ');
const FREE_PORTS = ['--kafka-port=0', '--zookeeper-port=0', '--schema-registry-port=0'];

function start(t: TestContext, ...flags: string[]) {
  const workspace = new Workspace('ready-line');
  const child = spawn(process.execPath, [launcher('streamkeeper'), ...START, ...FREE_PORTS, ...flags], {
    cwd: workspace.path,
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const closed = once(child, 'close');
  t.after(async () => {
    child.kill('SIGKILL');
    await closed;
    workspace.remove();
  });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return { child, closed, lines, directory: workspace.path };
}

describe('streamkeeper start --json --stop-on-stdin-close', () => {
  it('prints one line with the addresses, and stops cleanly when its input closes', async (t) => {
    const { child, closed, lines, directory } = start(t);
    child.stdin.write('ignored\n');
    const ready = JSON.parse((await lines.next()).value);
    for (const key of ['bootstrapServers', 'zookeeperConnect', 'schemaRegistryUrl']) {
      const socket = connect(Number(ready[key].split(':').at(-1)), '127.0.0.1');
      await once(socket, 'connect');
      socket.destroy();
    }
    child.stdin.end();
    assert.deepEqual(await closed, [0, null]);
    assert.ok((await lines.next()).done);
    assert.ok(existsSync(join(directory, 'data/kafka/.kafka_cleanshutdown')));
  });

  it('stops if its input closed during the start, and leaves no files with --memory', async (t) => {
    const { child, closed, directory } = start(t, '--memory');
    child.stdin.end();
    assert.deepEqual(await closed, [0, null]);
    assert.deepEqual(readdirSync(directory), []);
  });

  it('prints an error line and exits if the start fails while its input is open', async (t) => {
    const { closed, lines } = start(t, '--memory', '--override=num.partitions=many');
    assert.match(JSON.parse((await lines.next()).value).error.message, /num\.partitions/);
    assert.notEqual((await closed)[0], 0);
  });
});
