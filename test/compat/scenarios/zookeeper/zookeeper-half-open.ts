import assert from 'node:assert/strict';
import { join } from 'node:path';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import { OpCode } from '../../../../src/wire/zookeeper/op-codes.ts';
import { freePorts, startOurZooKeeper } from '../../../../tools/peers/targets.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import { Pki } from '../../../support/security/pki.ts';
import { openByTls } from '../../../support/security/zk-logins.ts';
import type { RawZkClient } from '../../../support/zookeeper/raw-zk-client.ts';
import type { Context, Scenario } from '../../scenario.ts';
import { underFlood } from '../../under-flood.ts';

async function read(client: RawZkClient): Promise<void> {
  assert.equal((await client.call(OpCode.exists, { path: '/', watch: false })).header.err, 0);
}

async function story(context: Context): Promise<string> {
  const workspace = new Workspace('zookeeper-half-open');
  const env = createNodeEnv({ logLevel: 'silent' });
  const pki = new Pki(env);
  const [port = 0] = await freePorts(1);
  const daemon = await startOurZooKeeper(context.toolbox, {
    workspace,
    dataDir: workspace.dir('data'),
    port,
    config: {
      // The per-address limit would otherwise block the flood.
      maxClientCnxns: '0',
      'client.portUnification': 'true',
      'enforce.auth.enabled': 'true',
      'enforce.auth.schemes': 'x509',
      ...pki.zooKeeperProperties(join(workspace.path, 'server'), pki.server()),
    },
  });
  const clients: RawZkClient[] = [];
  const settings = { identity: pki.client(), trusted: pki.trusted };
  const newClient = async (): Promise<RawZkClient> => {
    const client = await openByTls(env, '127.0.0.1', port, settings);
    clients.push(client);
    await client.connect({ timeOut: 40_000 });
    return client;
  };
  try {
    const client = await newClient();
    return await underFlood(context, {
      directory: workspace.path,
      pid: daemon.child.pid,
      plainPort: port,
      tlsPort: port,
      frameBytes: 45,
      mostGrowthMib: 250,
      request: () => read(client),
      logIn: async () => (await newClient()).destroy(),
    });
  } finally {
    for (const connection of clients) connection.destroy();
    await daemon.stop('SIGKILL');
    workspace.remove();
  }
}

export const zookeeperHalfOpenScenario: Scenario = {
  name: 'ZooKeeper security, half-open connections',
  shows: '10,000 connections that stall before or in the handshake: bounded memory, clients served meanwhile',
  fullOnly: true,
  runsAlone: true,
  run: story,
};
