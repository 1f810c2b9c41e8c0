import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Connection, Net } from '../../../src/env/net.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';

const TO_SERVER = { host: 'server', port: 7, timeoutMs: 1000 };
const PLAIN_TIMEOUT = { code: 'ETIMEDOUT', message: /cannot connect to server:7$/ };

function rule(name: string, steps: (sim: Simulation, client: Net) => Promise<void>): void {
  it(name, () => {
    const sim = new Simulation({ seed: 1 });
    return sim.run(async () => {
      await sim.host('server').env.net.listen({ port: 7 }, () => {});
      await steps(sim, sim.host('client').env.net);
    });
  });
}

describe('simulated DNS', () => {
  rule('fails connecting and listening by name, but not by address', async (sim, client) => {
    sim.network.dns = { delayMs: 1, errorCode: 'EAI_AGAIN' };
    await assert.rejects(client.connect(TO_SERVER), { code: 'EAI_AGAIN' });
    await assert.rejects(
      client.listen({ host: 'client', port: 7 }, () => {}),
      { code: 'EAI_AGAIN' },
    );
    await client.connect({ ...TO_SERVER, host: sim.host('server').address });
    await client.listen({ host: sim.host('client').address, port: 7 }, () => {});
  });

  rule('is named in a timeout only while the lookup is pending', async (sim, client) => {
    sim.network.dns = { delayMs: 1500 };
    await assert.rejects(client.connect(TO_SERVER), { code: 'ETIMEDOUT', message: /during the DNS lookup/ });
    await client.connect(TO_SERVER);
    sim.network.partition(['client'], ['server']);
    await assert.rejects(client.connect(TO_SERVER), PLAIN_TIMEOUT);
  });

  rule("lets a connection to a host's previous address time out", async (sim, client) => {
    sim.network.dns = { delayMs: 500 };
    await client.connect(TO_SERVER);
    Object.assign(sim.host('server'), { address: '10.9.9.9' });
    await assert.rejects(client.connect(TO_SERVER), PLAIN_TIMEOUT);
    assert.equal((await client.connect(TO_SERVER)).remoteHost, '10.9.9.9');
  });

  rule('resolves a host named localhost to the loopback address', async (sim) => {
    sim.network.dns = { delayMs: 1 };
    const { net } = sim.host('localhost').env;
    await net.listen({ port: 7 }, () => {});
    assert.equal((await net.connect({ host: 'localhost', port: 7 })).remoteHost, '127.0.0.1');
  });

  rule('adds no event to a run that does not configure it', async (sim, client) => {
    const { events } = sim;
    await client.listen({ host: 'client', port: 7 }, () => {});
    assert.equal(sim.events, events);
  });
});

for (const fault of ['silenceConnections', 'breakConnections'] as const) {
  rule(`${fault} affects both directions between its groups, and no other connection`, async (sim) => {
    sim.network.conditions.fragmentProbability = 0;
    const received: string[] = [];
    const ends = new Map<string, Connection>();
    const add = (direction: string, connection: Connection) => {
      ends.set(direction, connection);
      connection.start({ data: (bytes) => void received.push(String(bytes)), close: () => {} });
    };
    for (const [from, to] of [
      ['a', 'b'],
      ['b', 'c'],
      ['c', 'a'],
    ] as const) {
      await sim.host(to).env.net.listen({ port: 7 }, (accepted) => add(`${to} to ${from}`, accepted));
      add(`${from} to ${to}`, await sim.host(from).env.net.connect({ host: to, port: 7 }));
    }
    sim.network[fault](['a'], ['b']);
    for (const [direction, connection] of ends) connection.write([Buffer.from(direction)]);
    await sim.advance(1000);
    assert.deepEqual(received.sort(), ['a to c', 'b to c', 'c to a', 'c to b']);
  });
}
