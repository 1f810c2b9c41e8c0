import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import type { FaultHost } from '../../../src/testkit/common/fault-host.ts';
import { LiveFault } from '../../../src/testkit/faults/fault.ts';
import { FAULTS, Paths } from '../../../src/testkit/simulate/faults.ts';
import { Nemesis } from '../../../src/testkit/simulate/nemesis.ts';
import { Servers, type Template } from '../../../src/testkit/simulate/servers.ts';
import { pass, type Stage } from '../../../src/testkit/simulate/stage.ts';

const IN_SYNC = { running: [0, 1], registered: [0, 1], leader: 0, isr: [0, 1] };

/** Two fake brokers with one partition. A shutdown takes 500 ms. */
function cluster() {
  const sim = new Simulation({ seed: 1 });
  const template = { blueprint: { layout: { brokerIds: [0, 1], zookeeperIds: [] } }, disks: new Map() };
  const servers = new Servers(sim, template as unknown as Template);
  const state = { ...IN_SYNC };
  const events: string[] = [];
  const report = (what: string) => void events.push(`${sim.nowMs}: ${what}`);
  const image = {
    broker: (id: number) => (state.registered.includes(id) ? {} : undefined),
    topics: () => [
      { partitions: new Map([[0, { leader: state.leader, isr: state.isr, replicas: [0, 1] }]]) },
    ],
  };
  Object.defineProperty(servers.nodes, 'hasQuorum', { value: true });
  Object.assign(servers.nodes, {
    images: () => state.running.map(() => image),
    startAll: async () => {},
    start: async ({ id }: { id: number }) => report(`${id} starts`),
    stop: ({ id }: { id: number }) => pass(sim, 500).then(() => report(`${id} has stopped`)),
    kill: ({ id }: { id: number }) => report(`${id} is killed`),
  });
  const [first, second] = servers.brokers;
  assert.ok(first && second);
  return { sim, servers, state, events, report, first, second };
}

function rule(name: string, steps: (given: ReturnType<typeof cluster>) => Promise<void>): void {
  it(name, () => {
    const given = cluster();
    return given.sim.run(() => steps(given));
  });
}

for (const [condition, change] of [
  ['a broker is not running', { running: [0] }],
  ['a broker is not registered', { registered: [0] }],
  ['a partition has no leader', { leader: -1 }],
  ['a replica is out of sync', { isr: [0] }],
] as const) {
  rule(`a simulated run does not start while ${condition}`, async ({ sim, servers, state }) => {
    Object.assign(state, change);
    sim.schedule(1000, 'recovery', () => Object.assign(state, IN_SYNC));
    await servers.start();
    assert.equal(sim.nowMs, 1000);
  });
}

describe('stop-broker', () => {
  rule(
    'stops one broker at a time, and keeps it down for the duration',
    async ({ sim, servers, events, report }) => {
      const fault = { paths: new Paths(sim.network), lastsMs: 950, report: () => report('shutdown') };
      await Promise.all(
        servers.brokers.map((victim) =>
          FAULTS['stop-broker'].strike({ victim, ...fault }, () => pass(sim, fault.lastsMs)),
        ),
      );
      assert.deepEqual(events, [
        '0: shutdown',
        '500: 0 has stopped',
        '1450: 0 starts',
        '1500: shutdown',
        '2000: 1 has stopped',
        '2950: 1 starts',
      ]);
    },
  );

  rule('waits until all replicas are in sync', async ({ sim, state, events, report, first }) => {
    state.isr = [0];
    sim.schedule(950, 'recovery', () => Object.assign(state, IN_SYNC));
    await first.stopWhenSafe?.(() => report('shutdown'));
    assert.equal(events[0], '1000: shutdown');
  });

  rule(
    'waits for a replica for one minute after all servers are up',
    async ({ sim, state, events, report, first, second }) => {
      state.isr = [0];
      sim.schedule(450, 'crash', second.kill);
      sim.schedule(950, 'restart', second.bringUp);
      void first.stopWhenSafe?.(() => report('shutdown'));
      await sim.advance(61_200);
      assert.deepEqual(events, ['450: 1 is killed', '950: 1 starts', '61000: shutdown']);
    },
  );
});

rule('random faults also hit an idle server, and each is counted', async ({ sim, events, first }) => {
  const stage = { sim, story: { tell: () => {} }, durationMs: 1000, longestSessionMs: 0 };
  const nemesis = new Nemesis(stage as unknown as Stage, { process: [], broker: [first], zookeeper: [] });
  for (let run = 0; run < 5; run++) await nemesis.run(['kill-broker']);
  assert.equal(events.filter((event) => event.endsWith('is killed')).length, 5);
  assert.deepEqual(nemesis.injected, Array(5).fill('kill-broker'));
});

it('an injected fault reports each hit, but no request that it lets pass', () => {
  const hits: string[] = [];
  const host = { onHit: (description: string) => void hits.push(description) } as FaultHost;
  const fault = new LiveFault(host, 'lost response').after(1).times(2);
  for (let request = 0; request < 4; request++) fault.strikes();
  assert.deepEqual(hits, ['lost response', 'lost response']);
});
