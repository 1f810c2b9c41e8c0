import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ApiKey } from '../../../src/wire/kafka/apis.ts';
import { MutatedImports } from '../../mutation/mutated-imports.ts';
import { mutatedSources } from '../../mutation/named/mutation.ts';
import { RUNS_ALL_SEEDS, sweep } from '../../support/seeds.ts';
import { clientSystem } from '../clients/clients-run.ts';
import type { ClientProgram } from '../clients/program.ts';
import { clientPrograms } from '../clients/programs/index.ts';
import { kafkajsProducerProgram } from '../clients/programs/kafkajs-producer.ts';
import { runSeed, type SeedReport } from '../run-seed.ts';
import { shrink } from '../shrink.ts';

const SEEDS = sweep([1, 2, 3]);
const REPEATED = sweep(clientPrograms);

function run(program: ClientProgram, seed: number, calls?: readonly number[]) {
  const system = clientSystem(program);
  return runSeed(system, { seed, steps: system.steps ?? 0, calls });
}

/** Once a transaction has a partition, the brokers restart with clocks that are an hour ahead. */
function withClockJump(program: ClientProgram): ClientProgram {
  return {
    ...program,
    build(world, random) {
      world.servedListeners.push((apiKey) => {
        if (apiKey !== ApiKey.AddPartitionsToTxn) return;
        for (const broker of world.brokers.servers.filter(({ host }) => host.clockSkewMs === 0)) {
          broker.host.clockSkewMs = 3_600_000;
          world.sim.schedule(0, 'restart', () => {
            broker.kill();
            broker.bringUp();
          });
        }
      });
      return program.build(world, random);
    },
  };
}

describe('drawn client programs', () => {
  for (const program of clientPrograms) {
    const reports: SeedReport[] = [];

    it(`${program.name} satisfies its invariants`, async () => {
      for (const seed of SEEDS) reports.push(await run(program, seed));
      for (const { seed, failure } of reports)
        assert.equal(failure, undefined, `seed ${seed}: ${failure?.text}`);
      if (RUNS_ALL_SEEDS) assert.ok(reports.some(({ counts }) => (counts.answers ?? 0) > 0));
    });

    if (!REPEATED.includes(program)) continue;
    it(`${program.name} repeats a seed exactly`, async () => {
      const shortest = reports.reduce((a, b) => (a.events <= b.events ? a : b));
      assert.equal((await run(program, shortest.seed)).digest, shortest.digest);
    });
  }

  it('allow a transaction to time out early after a jump of the wall clock', async (context) => {
    const options = { seed: 17990967, steps: 1500, calls: [30] };
    const { failure } = await runSeed(clientSystem(withClockJump(kafkajsProducerProgram)), options);
    assert.equal(failure, undefined, failure?.text);

    const imports = new MutatedImports();
    context.after(() => imports.remove());
    const file = 'test/swarm/clients/programs/kafkajs-producer.ts';
    const edits = [{ file, from: ' + this.maxSkewMs - this.minSkewMs', to: '' }];
    const mutated = await imports.import<{ kafkajsProducerProgram: ClientProgram }>(
      file,
      mutatedSources([{ name: 'modelsClockJumps', edits }]),
    );
    const withoutRule = await runSeed(clientSystem(withClockJump(mutated.kafkajsProducerProgram)), options);
    assert.equal(withoutRule.failure?.invariant, 'only a successor or a timeout fences');
  });

  it('are shrunk to the calls that a failure needs', async () => {
    const faulty: ClientProgram = {
      name: 'faulty',
      apis: ['Metadata'],
      needsRecords: false,
      build: (world) => {
        const process = world.process('app');
        let isPaused = false;
        const calls = {
          pause: () => {
            isPaused = true;
          },
          poll: () => isPaused && world.violate('no poll after a pause', 'there was one'),
        };
        return {
          description: '',
          drawCall: (random) => {
            const text = random.chance(0.2) ? 'pause' : 'poll';
            return { process, text, run: calls[text] };
          },
          settle: async () => {},
          counts: () => ({ answers: 0 }),
        };
      },
    };
    const failed = await run(faulty, 1);
    const { script, failure } = await shrink(failed, (calls) => run(faulty, 1, calls));

    assert.ok((failed.script?.calls.length ?? 0) > 10);
    assert.equal(failure?.invariant, 'no poll after a pause');
    assert.deepEqual(
      script?.notes.slice(0, 2).map((note) => note.split(' ').at(-1)),
      ['pause', 'poll'],
    );
    assert.equal(script?.calls.length, 2);
  });
});
