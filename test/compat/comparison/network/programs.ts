import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { run } from '../../../../tools/peers/process.ts';
import { Missing, THRIFTY, type Toolbox } from '../../../../tools/peers/toolbox.ts';
import type { Side } from '../table.ts';
import { certificateScript, type Deployment, type Setup } from './configuration.ts';
import { type Command, UNSHARE } from './private-network.ts';

export const APACHE = 'apache';
const FOLDER = 'test/compat/comparison/network';

/** Everything that a cell runs. It is installed beforehand, because the test hosts cannot reach a registry. */
export interface Programs {
  readonly deployment: Deployment;
  readonly zookeeper: Command;
  readonly broker: Command;
  readonly clients: Readonly<Record<string, Command>>;
}

/** Throws `Missing` if this machine cannot have test hosts. */
export async function installNetworkTools(toolbox: Toolbox): Promise<void> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) throw new Missing('root on Linux');
  await toolbox.debian(['iproute2', 'nftables', 'openssl']);
  const probe = `mount -t tmpfs none /run; ip netns add probe; ip link add type bridge; ip link add type veth
    nft 'add table bridge probe; add chain bridge probe pass { type filter hook forward priority 0; }'`;
  await run('unshare', [...UNSHARE, 'sh', '-ec', probe]).catch((cause: unknown) => {
    throw new Missing('network namespaces with bridges and nftables', { cause });
  });
}

function createCertificates(toolbox: Toolbox): Promise<string> {
  const script = certificateScript();
  // They expire, so each year has its own.
  const version = `${new Date().getUTCFullYear()}-${createHash('sha256').update(script).digest('hex').slice(0, 12)}`;
  return toolbox.once(`network-certificates-${version}`, async (cwd) => {
    await run('bash', ['-ec', script], { cwd });
  });
}

export async function programsOf({ name, checkout, toolbox }: Side, setup: Setup): Promise<Programs> {
  const classPath = await toolbox.compileJava('network-clients', await toolbox.apache(), [
    `${FOLDER}/Clients.java`,
  ]);
  const logging = `-Dlog4j.configuration=file:${join(toolbox.sources, 'java/log4j.properties')}`;
  // The files of UsePerfData are named by process id, which is not unique across namespaces.
  const java: Command = [
    'java',
    ...THRIFTY,
    '-Xms32m',
    '-Xmx384m',
    '-XX:-UsePerfData',
    logging,
    '-cp',
    classPath,
  ];
  const isApache = name === APACHE;
  const server = (script: string, mainClass: string): Command =>
    isApache ? [...java, mainClass] : [process.execPath, join(checkout, 'bin', script)];
  return {
    deployment: { setup, isApache, certificates: await createCertificates(toolbox) },
    zookeeper: server('zookeeper-server-start.sh', 'org.apache.zookeeper.server.quorum.QuorumPeerMain'),
    broker: server('kafka-server-start.sh', 'kafka.Kafka'),
    clients: {
      java: [...java, 'Clients'],
      python: [await toolbox.python(), join(toolbox.root, FOLDER, 'clients.py')],
      node: [process.execPath, join(import.meta.dirname, 'node-clients.js'), checkout],
    },
  };
}
