import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type EventCursors, readEvents } from '../../../src/clients/events/read-events.ts';
import { Cluster } from '../../../src/clients/kafka/cluster/cluster.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import type { EventBody } from '../../../src/events/event.ts';
import { EVENTS_TAG } from '../../../src/events/transfer.ts';
import { ACL_AUTHORIZER } from '../../../src/kafka/config/authorizer-config.ts';
import { type Acl, CLUSTER_NAME } from '../../../src/wire/kafka/acl.ts';
import { ApiKey } from '../../../src/wire/kafka/apis.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import {
  DescribeClusterRequest,
  DescribeClusterResponse,
} from '../../../src/wire/kafka/messages/60-describe-cluster.ts';
import { unknownTags } from '../../../src/wire/kafka/schema/field.ts';
import { creationOf } from '../../support/kafka/acl-matrix/stage.ts';
import { allow } from '../../support/kafka/acl-matrix/story-39.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { CreateAcls } from '../../support/kafka/pairs.ts';

const DescribeCluster = { request: DescribeClusterRequest, response: DescribeClusterResponse };

async function read(cluster: ClusterSimulation, cursors?: EventCursors) {
  const { env } = cluster.sim.host('client');
  const kafka = new Cluster(env, { bootstrapServers: 'broker-1:9092', isImpatient: true });
  try {
    return await readEvents(env, { kafka }, cursors);
  } finally {
    kafka.close();
  }
}

const truncation = (topic: string, partition = 0): EventBody => {
  return {
    type: 'log-truncated',
    cause: 'diverged',
    topic,
    partition,
    leader: 1,
    fromOffset: 2,
    toOffset: 1,
  };
};

describe("reading the brokers' events", () => {
  it('returns every event of a history of several pages once', () =>
    new ClusterSimulation(1).run(1, async (cluster) => {
      await cluster.sim.advance(1000);
      const { cursors } = await read(cluster);
      const partitions = Array.from({ length: 4500 }, (_, partition) => partition);
      for (const each of partitions) cluster.brokers.get(1)?.events.record(truncation('orders', each));
      const batch = await read(cluster, cursors);
      assert.deepEqual(
        batch.events.map((event) => 'partition' in event && event.partition),
        partitions,
      );
      assert.deepEqual((await read(cluster, batch.cursors)).events, []);
    }));

  it('waits for a broker that is still reading its stored events', () =>
    new ClusterSimulation(1).run(1, async (cluster) => {
      await cluster.sim.advance(1000);
      const history = cluster.brokers.get(1)?.events ?? assert.fail();
      const stored = { ...(history.read().events[0] ?? assert.fail()), startId: 1, sequence: 1 };
      history.expectStored();
      const batch = read(cluster);
      await cluster.sim.advance(500);
      Array.from(history.restore({ events: [stored], droppedUntilMs: null }));
      assert.deepEqual((await batch).events[0], stored);
    }));

  it('reports a broker as unreachable until it restarts, also after its registration has ended', () =>
    new ClusterSimulation(1).run(2, async (cluster) => {
      await cluster.sim.advance(1000);
      let { cursors } = await read(cluster);
      const states = async () => {
        const batch = await read(cluster, cursors);
        cursors = batch.cursors;
        return batch.servers.map(({ id, status, restarted }) => `${id} ${restarted ? 'restarted' : status}`);
      };
      cluster.kill(2);
      assert.deepEqual(await states(), ['1 read', '2 unreachable']);
      await cluster.sim.advance(10_000);
      assert.deepEqual(await states(), ['1 read', '2 unreachable']);
      await cluster.startBroker(2);
      await cluster.sim.advance(1000);
      assert.deepEqual(await states(), ['1 read', '2 restarted']);
      cluster.kill(1);
      assert.deepEqual(await states(), ['1 unreachable', '2 unreachable']);
    }));

  it('withholds the events of the cluster, topics and groups that the client may not describe', () => {
    const open = { 'authorizer.class.name': ACL_AUTHORIZER, 'allow.everyone.if.no.acl.found': 'true' };
    return new ClusterSimulation(1, open).run(1, async (cluster) => {
      await cluster.sim.advance(1000);
      const denied: Acl[] = [
        allow('ANONYMOUS', 'DESCRIBE', 'secret'),
        allow('ANONYMOUS', 'DESCRIBE', 'secret', 'GROUP'),
        allow('ANONYMOUS', 'DESCRIBE', CLUSTER_NAME, 'CLUSTER'),
      ].map((acl) => ({ ...acl, permissionType: 'DENY' }));
      await cluster.ask(1, CreateAcls, 3, { creations: denied.map(creationOf) });
      await cluster.sim.advance(1000);
      const rebalance = (group: string, topic: string): EventBody => ({
        type: 'rebalance-completed',
        cause: 'member-joined',
        group,
        generation: 1,
        members: [{ memberId: 'm', clientId: 'c', assignment: [{ topic, partitions: [0] }] }],
        moved: [],
      });
      const history = cluster.brokers.get(1)?.events;
      assert.ok(history);
      const shown = [truncation('orders'), rebalance('billing', 'orders')];
      const hidden = [truncation('secret'), rebalance('secret', 'orders'), rebalance('billing', 'secret')];
      for (const event of [...hidden, ...shown]) history.record(event);
      const all = history.read().events;
      const { events, servers } = await read(cluster);
      assert.deepEqual(events, all.slice(-shown.length));
      assert.equal(servers[0]?.withheld, all.length - shown.length);
    });
  });

  it('recognizes a broker that ignores the tagged field', () => {
    const cluster = new ClusterSimulation(1);
    cluster.interceptors.push((request, { apiKey }, next) =>
      next(
        apiKey === ApiKey.DescribeCluster ? { ...(request as object), [unknownTags]: undefined } : request,
      ),
    );
    return cluster.run(1, async () => {
      await cluster.sim.advance(1000);
      assert.equal((await read(cluster)).servers[0]?.status, 'unsupported');
    });
  });

  it('adds nothing to DescribeCluster without a cursor, and refuses an invalid cursor', () =>
    new ClusterSimulation(1).run(1, async (cluster) => {
      const plain = { includeClusterAuthorizedOperations: false };
      assert.equal((await cluster.ask(1, DescribeCluster, 0, plain))[unknownTags], undefined);
      for (const data of [Buffer.alloc(3), Buffer.alloc(16, 0xff)]) {
        const request = { ...plain, [unknownTags]: [{ tag: EVENTS_TAG, data }] };
        assert.equal(
          (await cluster.ask(1, DescribeCluster, 0, request)).errorCode,
          ErrorCode.INVALID_REQUEST,
        );
      }
    }));
});

describe("reading a ZooKeeper server's events", () => {
  const cases = [
    [
      "Apache's server",
      'Zookeeper version: 3.9.5-293c895, built on 2026-02-11\nMode: leader\n',
      'unsupported',
    ],
    [
      'a server without a quorum',
      'This ZooKeeper instance is not currently serving requests\n',
      'unsupported',
    ],
    ['an incomplete page', '{"server":{"kind":"zookeeper"', 'unreachable'],
    ['other JSON', '{"events":[null]}', 'unreachable'],
  ] as const;
  for (const [subject, response, status] of cases) {
    it(`reports ${subject} as ${status}, and sends no word but srvr`, () => {
      const sim = new Simulation({ seed: 1 });
      sim.network.conditions.fragmentProbability = 0;
      return sim.run(async () => {
        const words = new Set<string>();
        const listener = await sim.host('zk').env.net.listen({ host: '0.0.0.0', port: 2181 }, (connection) =>
          connection.start({
            data(bytes) {
              words.add(bytes.toString('latin1', 0, 4));
              connection.write([Buffer.from(response)]);
              connection.end();
            },
            close() {},
          }),
        );
        const zookeeper = { servers: [{ host: 'zk', port: 2181 }] };
        const { servers } = await readEvents(sim.host('client').env, { zookeeper });
        await listener.close();
        assert.deepEqual([servers[0]?.status, ...words], [status, 'srvr']);
      });
    });
  }
});
