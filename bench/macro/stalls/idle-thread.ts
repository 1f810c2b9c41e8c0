/** The thread of `watchIdle`. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { parentPort } from 'node:worker_threads';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { ApiVersionsRequest } from '../../../src/wire/kafka/messages/18-api-versions.ts';
import { requestFrame } from '../light/frames.ts';
import { longestWait, type Watched } from './idle-watch.ts';
import { Line } from './line.ts';

const versions = requestFrame(ApiVersionsRequest, 0, 0, {});

async function connect({ speaks, port }: Watched): Promise<() => Promise<unknown>> {
  if (speaks === 'kafka') {
    const line = await Line.open(port);
    return () => line.ask(versions);
  }
  const env = createNodeEnv({ logLevel: 'silent' });
  const client = await ZooKeeperClient.connect(env, { connectString: `127.0.0.1:${port}` });
  return () => client.exists('/');
}

assert.ok(parentPort !== null);
parentPort.postMessage('loaded');
const [server] = await once(parentPort, 'message');
const ask = await connect(server as Watched);
parentPort.postMessage('connected');
parentPort.postMessage(await longestWait(ask, once(parentPort, 'message')));
