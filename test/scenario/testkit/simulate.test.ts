import assert from 'node:assert/strict';
import { randomFillSync, randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { readFile } from 'node:fs/promises';
import { describe, it } from 'node:test';
import timers from 'node:timers/promises';
import {
  nothingLost,
  type SimulatedProcess,
  type SimulateOptions,
  SimulationFailure,
  simulate,
  type World,
} from '../../../src/testkit/index.ts';

const SMALL = { brokers: 0, seeds: 1, quiet: true } as const;

/** One process and no broker. */
const alone = (main: (self: SimulatedProcess) => unknown, more: Partial<SimulateOptions<void>> = {}) =>
  simulate({ ...SMALL, faults: [], program: (world) => world.spawn('app', main), ...more });

async function failureOf(running: Promise<unknown>): Promise<SimulationFailure> {
  const error = await running.catch((error: unknown) => error);
  assert.ok(error instanceof SimulationFailure, `no failure, but ${error}`);
  return error;
}

describe('simulate', () => {
  it('runs no catch and no finally of a process that is killed', async () => {
    const touched: string[] = [];
    let lives = 0;
    const main = async (self: SimulatedProcess): Promise<void> => {
      lives = Math.max(lives, self.life);
      const client = await self.zookeeperClient();
      try {
        for (;;) await Promise.all([client.exists('/'), self.sleep(500)]);
      } catch {
        touched.push('catch');
      } finally {
        touched.push('finally');
      }
    };
    const report = await alone(main, { faults: ['kill-process'], seeds: 3 });
    assert.deepEqual(Object.keys(report.faults), ['kill-process']);
    assert.ok(lives > 1);
    assert.deepEqual(touched, []);
  });

  it('does not wake a killed process by a promise of another', async () => {
    await simulate({
      ...SMALL,
      faults: ['kill-process'],
      program(world) {
        const lives = { latest: 0, woken: [] as number[] };
        let open = (): void => {};
        const gate = new Promise<void>((resolve) => {
          open = resolve;
        });
        world.spawn('keeper', (self) => self.sleep('30 s').then(open), { faults: false });
        world.spawn('waiter', async (self) => {
          lives.latest = self.life;
          await self.wait(gate);
          lives.woken.push(self.life);
        });
        return lives;
      },
      rules: (lives) => ({
        'a later life alone': {
          eventually: () => lives.latest > 1 && lives.woken.join() === `${lives.latest}`,
        },
      }),
    });
  });

  it('asks a process to stop, and starts it again', async () => {
    const stopped = new Set<number>();
    const main = (self: SimulatedProcess) => self.stopping.then(() => stopped.add(self.life));
    const { faults } = await alone(main, { faults: ['stop-process'] });
    assert.equal(stopped.size, faults['stop-process']);
  });

  it('names the seed, the rule and the story, and gives the same again for that seed alone', async () => {
    const options: SimulateOptions<number[]> = {
      ...SMALL,
      seeds: 20,
      program(world) {
        const lives: number[] = [];
        world.spawn('app', (self) => {
          console.log('life %d', lives.push(self.life));
          return self.stopping;
        });
        return lives;
      },
      rules: (lives) => ({ 'two lives': { always: () => lives.length < 3 || 'a third has begun' } }),
    };
    const { seed, message } = await failureOf(simulate(options));
    assert.match(message, new RegExp(`^seed ${seed} breaks 'two lives': a third has begun\n`));
    assert.match(message, / s {2}app starts again\n.* s {2}app: life 3\n.*\{ seed: \d+ \}/);
    assert.equal((await failureOf(simulate({ ...options, seed }))).message, message);
  });

  it('gives Date and Math.random of the simulation, and leaves the real ones to other code', async () => {
    const real = [Date, Date.now, Math.random, console.log, process.listeners('unhandledRejection')];
    const seen: string[] = [];
    const main = async (self: SimulatedProcess): Promise<void> => {
      await self.sleep(5000);
      assert.deepEqual([Date.now(), Date.parse(new Date().toISOString())], [self.now(), self.now()]);
      assert.match(self.uuid(), /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-8[\da-f]{3}-[\da-f]{12}$/);
      seen.push(`${new Date().getUTCFullYear()} ${Math.random()}`);
    };
    const [one, other] = await Promise.all([alone(main), alone(main)]);
    assert.deepEqual(one, other);
    assert.equal(new Set(seen).size, 1);
    assert.match(seen[0] ?? '', /^2024 0\./);
    assert.deepEqual(
      [Date, Date.now, Math.random, console.log, process.listeners('unhandledRejection')],
      real,
    );
  });

  it('continues where a test has faked the timers', async (context) => {
    context.mock.method(globalThis, 'setImmediate', () => {});
    const { simulatedMs } = await alone((self) => self.sleep('1 s'));
    assert.ok(simulatedMs > 10_000);
  });

  let runs = 0;
  const mistakes: [string, (self: SimulatedProcess) => unknown, RegExp][] = [
    ['a global timer', () => globalThis.setTimeout(() => {}), /setTimeout is not simulated.*sleep\(\)/],
    ['an imported timer', () => timers.setTimeout(1), /a timer of Node is not simulated/],
    ['a file', () => readFile(new URL(import.meta.url)), /a file or a late import is not simulated/],
    [
      'a file read with a callback',
      () => fs.readFile(new URL(import.meta.url), () => {}),
      /a file or a late/,
    ],
    ['random ids', () => randomUUID(), /crypto.randomUUID is not simulated.*uuid\(\)/],
    ['random bytes', () => randomFillSync(Buffer.alloc(8)), /crypto.randomFillSync is not simulated/],
    ['state of former runs', (self) => self.sleep(++runs), /the same seed gives the same run/],
    [
      'a floating rejection',
      () => void Promise.reject(new Error('lost')),
      /every rejection is handled.*lost/,
    ],
    ['an assertion', () => assert.fail('not so'), /no mistake in the program.*app threw.*not so/],
    ['crashes without end', () => Promise.reject(new Error('again')), /come to rest.*again/],
    ['a client without brokers', (self) => self.producer(), /brokers: 0/],
  ];
  for (const [what, main, expected] of mistakes) {
    it(`reports ${what}`, async () => {
      assert.match((await failureOf(alone(main, { settleWithin: '3 s' }))).message, expected);
    });
  }

  it('lets a run last longer than settleWithin once the program has returned', async () => {
    await assert.doesNotReject(alone(() => {}, { duration: '3 s', settleWithin: '2 s' }));
  });

  it('does not let what a former run has seen make up for losses', async () => {
    const seen: string[] = [];
    const rules = () => ({ 'all come': nothingLost(['order'], seen) });
    const { message } = await failureOf(alone(() => seen.push('order'), { rules }));
    assert.match(message, /the list of 'all come' has items from a previous run/);
  });

  it('names the rules that had nothing to judge in any seed', async () => {
    const { idleRules } = await simulate({
      ...SMALL,
      seeds: 2,
      faults: [],
      program(world) {
        const sent: number[] = [];
        world.spawn('app', () => world.seed === 1 && sent.push(1));
        return sent;
      },
      rules: (sent) => ({
        'of the list': nothingLost(sent, sent),
        'of a copy': nothingLost([...sent], sent),
      }),
    });
    assert.deepEqual(idleRules, ['of a copy']);
  });

  it('refuses what it cannot use', async () => {
    const refused: [object, RegExp][] = [
      [{ seads: 3 }, /seads.*seeds/],
      [{ seeds: 0 }, /seeds is 0/],
      [{ faults: ['kill-proces'] }, /kill-proces.*kill-process/],
      [{ firstSeed: 2 ** 32 - 1, seeds: 2 }, /seeds is 2/],
      [{ faults: ['kill-broker'] }, /no fault would be injected/],
      [{ program: (world: World) => world.spawn('app', () => {}, { faults: [] as never }) }, /true or false/],
      [{ rules: () => new Map([['never', { always: () => false }]]) }, /an object with a rule/],
      [{ topics: { orders: 1 } }, /brokers/],
      [{ program: () => {} }, /spawned no process/],
      [{ rules: () => ({ odd: { allways: () => true } }) }, /'odd' is not a rule/],
      [{ rules: () => ({ late: { eventually: async () => true } }) }, /'late' returned a promise/],
    ];
    for (const [options, expected] of refused)
      await assert.rejects(
        alone(() => {}, options),
        expected,
      );
  });

  it('runs a program of kafkajs with three brokers', async () => {
    const report = await simulate({
      seeds: 1,
      duration: '3 s',
      brokers: 3,
      topics: { orders: 2 },
      program(world) {
        const seen: unknown[] = [];
        world.spawn('app', async (self) => {
          const consumer = self.kafkajs().consumer({ groupId: 'g', sessionTimeout: 6000 });
          await consumer.connect();
          await consumer.subscribe({ topic: 'orders', fromBeginning: true });
          await consumer.run({ eachMessage: async ({ message }) => void seen.push(message) });
          await self.stopping;
          await consumer.disconnect();
        });
        return { orders: world.feed('orders', 5), seen };
      },
      rules: ({ orders, seen }) => ({ 'nothing lost': nothingLost(orders, seen) }),
    });
    assert.notDeepEqual(report.faults, {});
  });
});

it('verbose prints the events and the output of the program once, and does not change the run', async (t) => {
  const { mock } = t.mock.method(console, 'error', () => {});
  const options = {
    brokers: 0,
    seed: 1,
    faults: [],
    program: (world) => void world.spawn('greeter', async () => console.error('hello')),
    rules: () => ({ holds: { always: () => true } }),
  } satisfies Parameters<typeof simulate>[0];
  const { digest } = await simulate({ ...options, verbose: true });
  assert.equal(mock.calls.filter((call) => /hello/.test(call.arguments[0])).length, 1);
  assert.equal((await simulate(options)).digest, digest);
});
