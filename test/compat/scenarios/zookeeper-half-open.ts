import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import { connect as connectByTls } from 'node:tls';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { OpCode } from '../../../src/wire/zookeeper/op-codes.ts';
import { run } from '../../../tools/peers/process.ts';
import { freePorts, startOurZooKeeper } from '../../../tools/peers/targets.ts';
import { until } from '../../../tools/until.ts';
import { Workspace } from '../../../tools/workspace.ts';
import type { RawZkClient } from '../../support/raw-zk-client.ts';
import { Pki } from '../../support/security/pki.ts';
import { openByTls } from '../../support/security/zk-logins.ts';
import type { Context, Scenario } from '../scenario.ts';

const CONNECTIONS = 10_000;
const AT_A_TIME = 20;
const MOST_GROWTH_MIB = 250;
const SLOWEST_READ_MS = 1000;

/** What a client of TLS sends first. */
function clientHello(): Promise<Buffer> {
  return new Promise((resolve) => {
    const socket = new Duplex({
      read: () => undefined,
      write(bytes: Buffer) {
        resolve(bytes);
        socket.destroy();
      },
    });
    connectByTls({ socket }).on('error', () => undefined);
  });
}

async function residentMiB(pid: number | undefined): Promise<number> {
  return Math.round(Number((await run('ps', ['-o', 'rss=', '-p', `${pid}`])).stdout) / 1024);
}

async function timedRead(client: RawZkClient): Promise<number> {
  const startMs = performance.now();
  assert.equal((await client.call(OpCode.exists, { path: '/', watch: false })).header.err, 0);
  return performance.now() - startMs;
}

function spread(timesMs: readonly number[]): string {
  const sorted = timesMs.toSorted((a, b) => a - b);
  const at = (share: number) => sorted[Math.floor(sorted.length * share)]?.toFixed(1);
  return `${at(0.5)} ms (99 %: ${at(0.99)})`;
}

async function story({ toolbox }: Context): Promise<string> {
  const workspace = new Workspace('zookeeper-half-open');
  const env = createNodeEnv({ logLevel: 'silent' });
  const pki = new Pki(env);
  const [port = 0] = await freePorts(1);
  const daemon = await startOurZooKeeper(toolbox, {
    workspace,
    dataDir: workspace.dir('data'),
    port,
    config: {
      // The limit of an address would be the end of the story.
      maxClientCnxns: '0',
      'client.portUnification': 'true',
      'enforce.auth.enabled': 'true',
      'enforce.auth.schemes': 'x509',
      ...pki.zooKeeperProperties(join(workspace.path, 'server'), pki.server()),
    },
  });
  const strangers = new Set<Socket>();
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
    const [quiet, beset, beside]: [number[], number[], number[]] = [[], [], []];
    while (quiet.length < 500) quiet.push(await timedRead(client));
    const before = await residentMiB(daemon.child.pid);
    const hello = await clientHello();
    // Nothing, half a hello, a hello and no more, and the beginning of a plain frame.
    const openings = [Buffer.alloc(0), hello.subarray(0, 100), hello, Buffer.from([0, 0, 0, 45, 0])];
    const stall = async (opening: Buffer | undefined): Promise<void> => {
      const socket = connect({ host: '127.0.0.1', port });
      strangers.add(socket.resume().on('error', () => undefined));
      socket.on('close', () => strangers.delete(socket));
      await once(socket, 'connect');
      if (opening?.length) socket.write(opening);
    };
    let peak = before;
    for (let opened = 0; opened < CONNECTIONS; opened += AT_A_TIME) {
      await Promise.all(Array.from({ length: AT_A_TIME }, (_, i) => stall(openings[i % openings.length])));
      beset.push(await timedRead(client));
      if (opened % 1000 !== 1000 - AT_A_TIME) continue;
      await timedRead(await newClient());
      peak = Math.max(peak, await residentMiB(daemon.child.pid));
    }
    while (beside.length < 500) beside.push(await timedRead(client));
    await until('the server has closed all strangers', async () => strangers.size === 0 || undefined);
    assert.ok(peak - before < MOST_GROWTH_MIB, `the server has grown from ${before} to ${peak} MiB`);
    assert.ok(Math.max(...beset) < SLOWEST_READ_MS, `a read has taken ${Math.max(...beset)} ms`);
    return `RSS ${before} to ${peak} MiB; reads ${spread(quiet)} before, ${spread(beset)} while they come, ${spread(beside)} while they stall; all closed`;
  } finally {
    for (const connection of [...strangers, ...clients]) connection.destroy();
    await daemon.stop('SIGKILL');
    workspace.remove();
  }
}

export const zookeeperHalfOpenScenario: Scenario = {
  name: 'ZooKeeper security, half-open connections',
  shows: '10,000 connections that stall before or in the handshake: bounded memory, clients served meanwhile',
  fullOnly: true,
  run: story,
};
