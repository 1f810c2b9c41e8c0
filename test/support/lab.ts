import assert from 'node:assert/strict';
import { Admin } from '../../src/clients/kafka/admin/admin.ts';
import type { LabServerName, ServerAction } from '../../src/console/api/lab.ts';
import { createNodeEnv } from '../../src/env/node/create-node-env.ts';
import { startLab } from '../../src/lab/start-lab.ts';
import { until } from '../../tools/until.ts';
import { ConsoleCaller } from './console.ts';

/** A lab on free ports, used as its page and outside clients use it. */
export async function openLab() {
  const env = createNodeEnv({ logLevel: 'silent' });
  const lab = await startLab(env, { port: 0, kafkaPort: 0, zookeeperPort: 0 });
  const caller = new ConsoleCaller(lab.url);
  const state = () => caller.call('lab.state', {});
  const server = async (role: LabServerName['role'], id: number) =>
    (await state()).servers.find((each) => each.role === role && each.id === id) ?? assert.fail();
  return {
    ...lab,
    env,
    caller,
    state,
    server,
    control: (action: ServerAction, role: LabServerName['role'], id: number) =>
      caller.call('lab.control', { action, role, id }),
    /** Skips time in steps until the check passes. */
    skipUntil: (what: string, check: () => Promise<boolean>) =>
      until(what, async () => (await check()) || void (await caller.call('lab.skip', { ms: 3000 }))),
    /** Runs `work` with an outside client that knows only this broker. */
    async askBroker<T>(id: number, work: (admin: Admin) => Promise<T>): Promise<T> {
      const { address } = await server('broker', id);
      await using admin = new Admin(env, { bootstrapServers: address });
      return await work(admin);
    },
    [Symbol.asyncDispose]: lab.close,
  };
}
