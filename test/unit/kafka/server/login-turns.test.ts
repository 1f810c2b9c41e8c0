import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { LoginTurns } from '../../../../src/kafka/server/security/login-turns.ts';

test('a flood of handshakes gets half of the time, and holds up neither other addresses nor logins under way', async () => {
  const sim = new Simulation({ seed: 1 });
  const { timers } = sim.host('broker').env;
  let busyMs = 0;
  const turns = new LoginTurns({ timers, clock: { nowMs: () => 0, monotonicMs: () => sim.nowMs + busyMs } });
  const order: string[] = [];
  const add = (host: string, what: 'handshake' | number) => {
    const run = () => {
      order.push(`${host} ${what}`);
      if (what === 'handshake') busyMs += 10.5;
    };
    turns.add({ host, what, run });
  };
  for (let i = 0; i < 100; i++) add('flood', 'handshake');
  add('other', 'handshake');
  add('flood', 50);
  assert.equal(order.length, 1);
  await sim.runUntil(() => order.length === 102);
  assert.deepEqual(order.slice(1, 4), ['flood handshake', 'other handshake', 'flood 50']);
  assert.ok(Math.abs(sim.nowMs - 1000) < 50, `rested for ${sim.nowMs} ms`);
});
