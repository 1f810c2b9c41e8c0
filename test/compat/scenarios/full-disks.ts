import { fileURLToPath } from 'node:url';
import { run } from '../../../tools/peers/process.ts';
import { Missing } from '../../../tools/peers/toolbox.ts';
import { lastLine, type Scenario } from '../scenario.ts';

const HOST = fileURLToPath(new URL('../full-disks/host.js', import.meta.url));

export const fullDisksScenario: Scenario = {
  name: 'Kafka cluster, full disks',
  shows:
    "Java's and librdkafka's idempotent producers fill three brokers, and go on after a topic is deleted",
  fullOnly: true,
  async run({ toolbox }) {
    if (process.platform !== 'linux') throw new Missing('Linux, for mount namespaces');
    const { code, stderr } = await run('unshare', ['--mount', 'true'], { mayFail: true });
    if (code !== 0) throw new Missing(`the permission to create a mount namespace (${lastLine(stderr)})`);
    await Promise.all([toolbox.kcat(), toolbox.apache()]);
    return lastLine(
      (await run('unshare', ['--mount', process.execPath, HOST], { timeoutMs: 600_000 })).stdout,
    );
  },
};
