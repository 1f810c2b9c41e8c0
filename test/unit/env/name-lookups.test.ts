import assert from 'node:assert/strict';
import { it } from 'node:test';
import { NameLookups } from '../../../src/env/name-lookups.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';

class NameServer {
  readonly sim = new Simulation({ seed: 1 });
  /** An address, or an error code. */
  result = 'old';
  delayMs = 1;
  queries = 0;
  readonly names = new NameLookups(this.sim.host('app').env.timers, async () => {
    this.queries++;
    await this.sim.advance(this.delayMs);
    if (this.result.startsWith('E')) throw Object.assign(new Error(), { code: this.result });
    return this.result;
  });
}

/** Starts after a first lookup of the name `host`. */
function rule(name: string, steps: (server: NameServer, find: () => Promise<string>) => Promise<void>): void {
  it(name, () => {
    const server = new NameServer();
    return server.sim.run(async () => {
      await server.names.find('host');
      await steps(server, () => server.names.find('host'));
    });
  });
}

rule('a quick lookup finds a moved host at once', async (server, find) => {
  Object.assign(server, { result: 'new', delayMs: 200 });
  assert.equal(await find(), 'new');
});

rule('a slow lookup runs once, and its late result serves the next caller', async (server, find) => {
  Object.assign(server, { result: 'new', delayMs: 5000 });
  assert.deepEqual([await find(), await find(), server.queries], ['old', 'old', 2]);
  await server.sim.advance(5000);
  assert.equal(await find(), 'new');
});

rule('the last address outlasts EAI_AGAIN, but not ENOTFOUND', async (server, find) => {
  server.result = 'EAI_AGAIN';
  assert.deepEqual([await find(), await find()], ['old', 'old']);
  for (const code of ['ENOTFOUND', 'EAI_AGAIN']) {
    server.result = code;
    await assert.rejects(find(), { code });
  }
});

rule('only the addresses of the last 1,000 names are kept', async (server, find) => {
  await Promise.all(Array.from({ length: 1000 }, (_, index) => server.names.find(`other-${index}`)));
  server.result = 'EAI_AGAIN';
  await assert.rejects(find(), { code: 'EAI_AGAIN' });
  assert.equal(await server.names.find('other-0'), 'old');
});

rule('the first lookup of a name is awaited, however slow it is', async (server) => {
  Object.assign(server, { result: 'new', delayMs: 5000 });
  assert.equal(await server.names.find('other'), 'new');
});

rule('a repeated lookup makes a name the last to be dropped', async (server, find) => {
  await server.names.find('second');
  await find();
  await Promise.all(Array.from({ length: 999 }, (_, index) => server.names.find(`other-${index}`)));
  server.result = 'EAI_AGAIN';
  assert.equal(await find(), 'old');
  await assert.rejects(server.names.find('second'), { code: 'EAI_AGAIN' });
});
