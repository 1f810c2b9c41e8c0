/** Runs the servers and the usual health checks once, so that containers find their compiled code. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Daemon, run } from '../peers/process.ts';
import { freePorts } from '../peers/targets.ts';
import { until } from '../until.ts';
import { BuildError, type Layer } from './layer.ts';
import { CODE_CACHE_FILE, ENVIRONMENT, IMAGE_PROGRAM } from './targets.ts';

const START_LIMIT_MS = 120_000;

/** `root` is a copy of the other layers. The code contains its file's path, so it is compiled under chroot. */
export async function fillCodeCacheLayer(layer: Layer, root: string): Promise<void> {
  const asRoot = process.getuid?.() === 0 ? [] : ['unshare', '--map-root-user'];
  const variables = Object.entries(ENVIRONMENT).map((pair) => pair.join('='));
  const inRoot = (...command: string[]): string[] => [
    '-i',
    ...variables,
    ...asRoot,
    'chroot',
    root,
    'env',
    ...command,
  ];
  const { code, stderr } = await run('env', inRoot('true'), { mayFail: true });
  if (code !== 0)
    throw new BuildError(`${stderr}The code cache needs chroot. Build as root, or add --no-code-cache.`);

  const [port] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const listens = async (): Promise<boolean> =>
    (await run('env', inRoot('nc', '-z', '127.0.0.1', `${port}`), { mayFail: true })).code === 0;
  const serve = async (command: string[], checks: readonly string[][]): Promise<void> => {
    const server = new Daemon('env', inRoot(...command), { logFile: `${root}.log` });
    try {
      const isSettled = async (): Promise<boolean> => server.child.exitCode !== null || listens();
      await until(`${command.join(' ')} listens`, isSettled, { withinMs: START_LIMIT_MS, everyMs: 250 });
      if (server.child.exitCode !== null)
        throw new BuildError(`A server did not start in the image:\n${readFileSync(`${root}.log`, 'utf8')}`);
      for (const check of checks) await run('env', inRoot(...check));
    } finally {
      await server.stop();
    }
  };

  const broker = [
    `KAFKA_LISTENERS=PLAINTEXT://${address}`,
    `KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://${address}`,
  ];
  const client = (name: string, ...args: string[]): string[] => [
    name,
    '--bootstrap-server',
    address,
    ...args,
  ];
  const anyPorts = ['zookeeper', 'console', 'schema-registry', 'metrics'].flatMap((name) => [
    `--${name}-port`,
    '0',
  ]);
  await serve(
    [...broker, 'KAFKA_LOG_DIRS=/tmp/broker', IMAGE_PROGRAM, 'run'],
    [client('kafka-broker-api-versions')],
  );
  await serve([...broker, IMAGE_PROGRAM, 'all', ...anyPorts], [client('kafka-topics', '--list')]);
  await serve(
    [
      `ZOO_PORT=${port}`,
      'ZOO_CLIENT_PORT_ADDRESS=127.0.0.1',
      'ZOO_ADMINSERVER_ENABLED=false',
      IMAGE_PROGRAM,
      'zookeeper',
    ],
    [['zookeeper-shell', address, 'ls', '/']],
  );
  // Root owns the file, so every user may read it and none can change it.
  layer.copy(join(root, CODE_CACHE_FILE), CODE_CACHE_FILE);
}
