import assert from 'node:assert/strict';
import { it } from 'node:test';
import { crc32c } from '../../../../src/base/checksums.ts';
import { inSteps } from '../../../../src/base/steps.ts';
import { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import type { Threads } from '../../../../src/env/threads.ts';
import { summarizeBatches, summaryAt } from '../../../../src/kafka/replica/batch-summaries.ts';
import { ReplicaManager } from '../../../../src/kafka/replica/replica-manager.ts';
import type { TopicSettings } from '../../../../src/kafka/replica/topic-settings.ts';
import { type ValidationOptions, validateRecords } from '../../../../src/kafka/replica/validate-records.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { BatchField } from '../../../../src/wire/kafka/records/batch.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { loadedManager, logConfig, logEnv } from '../../../support/kafka/log-env.ts';
import { ME, state } from '../../../support/kafka/replica-bed.ts';
import { replicaManagerOptions, TOPIC_SETTINGS } from '../../../support/kafka/replicas.ts';
import { settle } from '../../../support/settle.ts';
import { inTurns } from '../../../support/virtual-time.ts';

const NOW_MS = 1_000_000;
const pick = <T>(random: SimRandom, choices: readonly T[]): T => choices[random.below(choices.length)] as T;

function drawBatch(random: SimRandom): Buffer {
  const odd = [-1, -2, 0, NOW_MS - 101, NOW_MS + 101, 2n ** 60n];
  const records = Array.from({ length: 1 + random.below(4) }, () => ({
    timestamp: random.chance(0.15) ? pick(random, odd) : NOW_MS - 100 + random.below(201),
    key: random.chance(0.1) ? null : random.bytes(3),
    value: Buffer.alloc(random.below(300), 'value'),
  }));
  const batch = buildBatch(records, {
    compression: pick(random, ['gzip', 'snappy', 'lz4', 'zstd'] as const),
    ...(random.chance(0.05) && { logAppendTimeMs: NOW_MS }),
  });
  if (random.chance(0.3)) {
    batch[BatchField.attributes + 2 + random.below(batch.length - BatchField.attributes - 2)] =
      random.below(256);
    if (random.chance(0.9))
      batch.writeUInt32BE(crc32c(batch.subarray(BatchField.attributes)), BatchField.crc);
  }
  return batch;
}

function outcome(batch: Buffer, options: ValidationOptions) {
  try {
    const steps = inSteps(() => validateRecords(Buffer.from(batch), options));
    for (let step = steps.next(); ; step = steps.next())
      if (step.done) return { records: step.value.records, logAppendTimeMs: step.value.logAppendTimeMs };
  } catch (error) {
    return { error };
  }
}

it('validation gives the same bytes and errors with and without a summary', () => {
  const random = new SimRandom(1);
  const seen = new Set<string>();
  for (let round = 0; round < 600; round++) {
    const batch = drawBatch(random);
    const options: ValidationOptions = {
      settings: {
        ...TOPIC_SETTINGS,
        compressionType: pick(random, ['producer', 'producer', 'producer', 'gzip', 'none'] as const),
        timestampType: random.chance(0.3) ? 'LogAppendTime' : 'CreateTime',
        ...(random.chance(0.5) && { timestampBeforeMaxMs: 100, timestampAfterMaxMs: 100 }),
      },
      maxMessageBytes: random.chance(0.05) ? 100 : 1e6,
      compact: random.chance(0.4),
      magic: 2,
      nextOffset: 0,
      nowMs: NOW_MS,
      uncompressedLimitBytes: random.chance(0.1) ? 200 : 1e7,
    };
    const summary = summaryAt(summarizeBatches(batch), 0);
    const expected = outcome(batch, options);
    assert.deepEqual(outcome(batch, { ...options, summary }), expected, `round ${round}`);
    seen.add(`${summary !== undefined} ${'error' in expected}`);
  }
  assert.equal(seen.size, 4, 'batches were accepted and rejected, both with and without a summary');
});

const zeros = (bytes: number) =>
  buildBatch([{ timestamp: 5, key: null, value: Buffer.alloc(bytes) }], { compression: 'gzip' });

it('a job leaves large batches, and those after its first 16 MiB, to the main thread', () => {
  const batches = [zeros(3e6), ...Array<Buffer>(10).fill(zeros(2e6))];
  const summaries = summarizeBatches(Buffer.concat(batches));
  const summarized = [...batches.keys()].filter((index) => summaryAt(summaries, index) !== undefined);
  assert.deepEqual(summarized, [1, 2, 3, 4, 5, 6, 7, 8]);
});

/** A leader whose jobs finish when the test says so. */
async function leader(settings: Partial<TopicSettings> = {}, isEager = true) {
  const env = logEnv();
  const jobs: { finish(): void; fail(): void }[] = [];
  const threads: Threads = {
    pool: (task) => ({
      accepts: (isBusy) => isBusy || isEager,
      run: (input) =>
        new Promise((resolve) => {
          jobs.push({ finish: () => resolve(task.run(input)), fail: () => resolve(undefined) });
        }),
      close: () => {
        for (const job of jobs) job.fail();
      },
    }),
  };
  const logs = await loadedManager(env, { configFor: () => logConfig({}) });
  const settingsFor = () => ({ ...TOPIC_SETTINGS, ...settings });
  const options = replicaManagerOptions(ME, logs, { settingsFor, uncompressedLimitBytes: 10e6 });
  const replicas = new ReplicaManager({ ...env, timers: env.time, threads }, options);
  const header = { kind: 'leaderAndIsr', controllerId: ME, controllerEpoch: 1, brokerEpoch: 1 } as const;
  const partitions = [0, 1].map((partition) => state({ partition }));
  await inTurns(env.time, replicas.applyLeaderAndIsr({ ...header, partitions }));
  const send = async (records: Buffer, partition = 0) => {
    const requests = [{ topicPartition: { topic: 't', partition }, records }];
    const [result] = await replicas.append({ acks: 1, timeoutMs: 1000 }, requests);
    return result?.error === ErrorCode.NONE ? result.baseOffset : `error ${result?.error}`;
  };
  return { replicas, jobs, send, all: <T>(sent: Promise<T>[]) => inTurns(env.time, Promise.all(sent)) };
}

it('a partition keeps its order when jobs finish in reverse or fail', async () => {
  const { jobs, send, all } = await leader();
  const plain = buildBatch([{ timestamp: 5, key: null, value: null }]);
  const sent = [];
  for (const records of [zeros(10), zeros(20), plain, zeros(30)]) {
    sent.push(send(records));
    await settle();
  }
  assert.equal(jobs.length, 3);
  for (const end of [jobs[2]?.finish, jobs[1]?.fail, jobs[0]?.finish]) {
    end?.();
    await settle();
  }
  assert.deepEqual(await all(sent), [0, 1, 2, 3]);
});

it('batches that exceed the time slice of a turn share one job', async () => {
  const { jobs, send, all } = await leader({}, false);
  const sent = [send(zeros(1e6))];
  await settle();
  assert.equal(jobs.length, 0);
  sent.push(send(zeros(1e6)), send(zeros(10), 1), send(zeros(10)));
  await settle();
  assert.equal(jobs.length, 1);
  jobs[0]?.finish();
  assert.deepEqual(await all(sent), [0, 1, 0, 2]);
});

it('batches that are truncated or need recompression stay on the main thread', async () => {
  const { jobs, send, all } = await leader({ compressionType: 'zstd' });
  const results = await all([send(zeros(10)), send(zeros(10).subarray(0, 40))]);
  assert.deepEqual(results, [0, `error ${ErrorCode.INVALID_RECORD}`]);
  assert.equal(jobs.length, 0);
});

it('a stop rejects the batches that are on other threads', async () => {
  const { replicas, send, all } = await leader();
  const sent = send(zeros(10));
  await settle();
  replicas.close();
  assert.deepEqual(await all([sent]), [`error ${ErrorCode.NOT_LEADER_OR_FOLLOWER}`]);
});
