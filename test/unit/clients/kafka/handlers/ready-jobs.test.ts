import assert from 'node:assert/strict';
import { it } from 'node:test';
import fc from 'fast-check';
import type { ReceivedRecord } from '../../../../../src/clients/kafka/consumer/state/consumer-record.ts';
import { Job } from '../../../../../src/clients/kafka/handlers/job.ts';
import { ReadyJobs } from '../../../../../src/clients/kafka/handlers/ready-jobs.ts';

it('ready jobs start by ascending offset, in whichever order they were added or requeued', () => {
  const steps = fc.array(fc.oneof(fc.nat(20), fc.constant('start'), fc.constant('requeue')), {
    minLength: 50,
  });
  const property = fc.property(steps, (all) => {
    const ready = new ReadyJobs();
    const waiting = new Set<Job<unknown, unknown>>();
    for (const step of all) {
      const job =
        typeof step === 'number' ? new Job({ offset: step } as ReceivedRecord, '', 0) : ready.peek();
      if (job === undefined) continue;
      if (typeof step !== 'number') {
        assert.ok(waiting.delete(job));
        ready.remove(job);
      }
      if (step !== 'start') {
        waiting.add(job);
        ready.push(job);
      }
      assert.equal(
        ready.peek()?.offset ?? Infinity,
        Math.min(...Array.from(waiting, ({ offset }) => offset)),
      );
    }
  });
  fc.assert(property, { seed: 1 });
});
