import { after } from 'node:test';
import type { ConsoleOptions } from '../../../src/console/server/common/console-options.ts';
import { startConsole } from '../../../src/console/server/console-server.ts';
import { createNodeEnv, start } from '../../../src/embedded/index.ts';
import { ConsoleCaller } from '../../support/console.ts';

/** Servers in memory with a console in front, until the tests of the file are done. */
export async function serve(
  config: Readonly<Record<string, string>> = {},
  options: Partial<ConsoleOptions> = {},
) {
  const servers = await start({ zookeeper: { port: 0 }, kafka: { port: 0, config }, storage: 'memory' });
  const { bootstrapServers, zookeeperConnect } = servers;
  const running = await startConsole(createNodeEnv({ logLevel: 'error' }), {
    host: '127.0.0.1',
    port: 0,
    kafka: { bootstrapServers },
    zookeeper: { connectString: zookeeperConnect },
    ...options,
  });
  after(async () => {
    await running.close();
    await servers.close();
  });
  return { bootstrapServers, zookeeperConnect, caller: new ConsoleCaller(running.url, options.token) };
}
