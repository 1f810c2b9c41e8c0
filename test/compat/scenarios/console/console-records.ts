/** The records of the console at scale, in Chromium. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from '../../../../src/clients/kafka/cluster/cluster.ts';
import { throwIfError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import { createAdmin, createProducer } from '../../../../src/clients/kafka/index.ts';
import type { Origin, RecordPage } from '../../../../src/console/api/records.ts';
import { createNodeEnv } from '../../../../src/embedded/index.ts';
import { ProduceRequest, ProduceResponse } from '../../../../src/wire/kafka/messages/00-produce.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { startOurs } from '../../../../tools/peers/targets.ts';
import type { Toolbox } from '../../../../tools/peers/toolbox.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import { ConsoleCaller } from '../../../support/console.ts';
import { type Visit, visitConsole } from '../../console/browser.ts';
import type { Scenario } from '../../scenario.ts';

const PARTITIONS = 4;

interface Filled extends Visit {
  readonly bootstrapServers: string;
  /** Appends a batch as it is. */
  append(topic: string, partition: number, records: Buffer): Promise<void>;
}

async function withTopics(
  toolbox: Toolbox,
  topics: readonly string[],
  use: (visit: Filled) => Promise<string>,
) {
  const workspace = new Workspace('console');
  const servers = await startOurs(toolbox, { data: workspace.dir('data') });
  const options = { bootstrapServers: servers.bootstrap };
  const cluster = new Cluster(createNodeEnv({ logLevel: 'error' }), options);
  const append: Filled['append'] = (name, index, records) =>
    cluster.retry(async () => {
      const { responses } = await cluster.request(
        'any',
        { request: ProduceRequest, response: ProduceResponse },
        { acks: 1, timeoutMs: 30_000, topicData: [{ name, partitionData: [{ index, records }] }] },
        { versions: { min: 7, max: 11 } },
      );
      throwIfError(responses[0]?.partitionResponses[0]?.errorCode ?? -1, name);
    });
  try {
    await using admin = createAdmin(options);
    await admin.createTopics(topics.map((name) => ({ name, partitions: PARTITIONS, replicationFactor: 1 })));
    const how = { args: ['-b', servers.bootstrap], pictures: 'scale' };
    return await visitConsole({ toolbox, workspace }, how, (visit) => use({ append, ...options, ...visit }));
  } finally {
    cluster.close();
    await servers.stop('SIGKILL');
    workspace.remove();
  }
}

function batchOf(count: number, value: (at: number) => string): Buffer {
  const timestamp = Date.now();
  const drafts = Array.from({ length: count }, (_, at) => ({
    timestamp,
    key: null,
    value: Buffer.from(value(at)),
  }));
  return buildBatch(drafts, { compression: 'zstd' });
}

const median = (values: readonly number[]) =>
  Math.round(values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0);

/** The peak memory of the process, in MiB. */
function peakOf(pid: number): number {
  return Math.round(Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024);
}

/** Gives the ms since the page was asked for. */
const FIRST_ROW = `new Promise((resolve) => {
  const look = () => document.querySelector('tr.record') && resolve(performance.now());
  new MutationObserver(look).observe(document, { childList: true, subtree: true });
  look();
})`;

const IN_BATCH = 10_000;
const EXPORTED_BYTES = 512 * 2 ** 20;

const largeTopic: Scenario = {
  name: 'console, large topic',
  shows: 'a topic of 100 million records opens as fast as a small one, and is exported in bounded memory',
  fullOnly: true,
  run: ({ toolbox }) =>
    withTopics(toolbox, ['small', 'large'], async ({ page, url, pid, open, look, append }) => {
      const batch = batchOf(IN_BATCH, (at) => `{"n":${at % 10}}`);
      for (let at = 0; at < PARTITIONS; at++) await append('small', at, batchOf(100, String));
      for (let at = 0; at < 100_000_000 / IN_BATCH; at++) await append('large', at % PARTITIONS, batch);
      const took = { small: [] as number[], large: [] as number[] };
      for (let round = 0; round < 5; round++) {
        for (const name of ['small', 'large'] as const) {
          await page.goto('about:blank');
          await open(`topic?name=${name}`);
          took[name].push(Number(await page.evaluate(FIRST_ROW)));
        }
      }
      await page.getByText('24999999', { exact: true }).waitFor();
      const [small, large] = [median(took.small), median(took.large)];
      assert.ok(large < 1.5 * small + 100, `${large} ms against ${small} ms`);

      await page.getByLabel('Contains').fill('nowhere');
      await page.getByRole('button', { name: 'Show', exact: true }).click();
      await page.getByRole('progressbar').waitFor();
      await look('scanning');
      await page.getByRole('button', { name: 'Stop' }).click();
      await page.getByText('Stopped').waitFor();

      const before = peakOf(pid);
      const file = await new ConsoleCaller(url).download('records.export', {
        topic: 'large',
        format: 'ndjson',
      });
      let bytes = 0;
      for await (const chunk of file.body ?? []) {
        // A reader that stalls must stall the export.
        if (bytes === 0) await sleep(3000);
        bytes += chunk.length;
        if (bytes >= EXPORTED_BYTES) break;
      }
      const after = peakOf(pid);
      assert.ok(
        bytes >= EXPORTED_BYTES && after < before + 128,
        `${before} MiB, then ${after} after ${bytes} bytes`,
      );
      return `records shown after ${large} ms, of 400 records after ${small} ms; peak memory ${before} MiB before an export of 512 MiB, ${after} MiB after`;
    }),
};

const [RATE, SECONDS, BATCHES_A_SECOND] = [20_000, 10, 20];

/**
 * Long tasks are those over 50 ms; events are timed from the input to the next paint, and reported from 16 ms
 * on.
 */
const OBSERVE = `window.longest = { longtask: 0, event: 0 };
  for (const type in longest)
    new PerformanceObserver((list) => {
      for (const { duration } of list.getEntries()) longest[type] = Math.max(longest[type], duration);
    }).observe({ type, durationThreshold: 16 });`;

interface TraceEvent {
  readonly pid: number;
  readonly tid: number;
  /** Microseconds of CPU. */
  readonly tdur?: number;
  readonly args?: { readonly name?: string };
}

/** In ms of the page's own thread, which do not grow with what else the machine does. */
function longestTaskIn(trace: Buffer): number {
  const { traceEvents } = JSON.parse(trace.toString()) as { traceEvents: TraceEvent[] };
  const threadOf = ({ pid, tid }: TraceEvent) => `${pid} ${tid}`;
  const pages = new Set(traceEvents.filter(({ args }) => args?.name === 'CrRendererMain').map(threadOf));
  const most = traceEvents.reduce(
    (so, one) => (pages.has(threadOf(one)) ? Math.max(so, one.tdur ?? 0) : so),
    0,
  );
  assert.ok(most > 0, 'the trace has no task of the page');
  return Math.round(most / 1000);
}

const liveTail: Scenario = {
  name: 'console, live tail',
  shows: 'at 20,000 records a second the page stays responsive, and counts every record across a stop',
  fullOnly: true,
  run: ({ toolbox }) =>
    withTopics(toolbox, ['busy'], async ({ page, open, look, append }) => {
      const button = (name: string) => page.getByRole('button', { name, exact: true });
      await open('topic?name=busy');
      await button('Live').click();
      await page.getByText('Waiting for new records').waitFor();
      await page.evaluate(OBSERVE);
      const browser = page.context().browser() ?? assert.fail();
      await browser.startTracing(page, { categories: ['toplevel'] });
      const order = (at: number) => JSON.stringify({ id: at, city: 'Zürich', note: 'x'.repeat(150) });
      const startMs = performance.now();
      const produce = async () => {
        for (let at = 0; at < SECONDS * BATCHES_A_SECOND; at++) {
          await sleep(Math.max(0, startMs + (at * 1000) / BATCHES_A_SECOND - performance.now()));
          await append('busy', at % PARTITIONS, batchOf(RATE / BATCHES_A_SECOND, order));
        }
        return Math.round((RATE * SECONDS * 1000) / (performance.now() - startMs));
      };
      const watch = async () => {
        await page.getByText(/^1\d\d,\d+ received/).waitFor();
        await button('Stop').click();
        await button('Resume').click();
        await page.getByText('200,000 received').waitFor();
      };
      const [rate] = await Promise.all([produce(), watch()]);
      const { longtask, event } = (await page.evaluate('longest')) as { longtask: number; event: number };
      const cpuMs = longestTaskIn(await browser.stopTracing());
      await look('tail');
      assert.ok(cpuMs < 250, `a task of the page has computed for ${cpuMs} ms`);
      const tally = await page.locator('.tally').textContent();
      return `${rate} records a second; longest task ${longtask || 'under 50'} ms by the clock, ${cpuMs} ms of CPU; the slower click of Stop and Resume painted after ${event || 'under 16'} ms; ${tally}`;
    }),
};

const [WIDE_PARTITIONS, WIDE_RECORDS] = [2000, 4000];

const wideTopic: Scenario = {
  name: 'console, wide topic',
  shows: 'the pages of a topic with 2,000 partitions have each record once, in the order of time',
  fullOnly: true,
  run: ({ toolbox }) =>
    withTopics(toolbox, [], async ({ url, bootstrapServers }) => {
      const topic = 'wide';
      await using admin = createAdmin({ bootstrapServers });
      await using producer = createProducer({ bootstrapServers });
      await admin.createTopics([{ name: topic, partitions: WIDE_PARTITIONS, replicationFactor: 1 }]);
      const firstMs = Date.now() - WIDE_RECORDS;
      const times = Array.from({ length: WIDE_RECORDS }, (_, at) => firstMs + at);
      await producer.sendMany(
        times.map((timestamp) => ({
          topic,
          value: null,
          timestamp,
          partition: (timestamp * 7) % WIDE_PARTITIONS,
        })),
      );
      const [seen, took]: [number[], number[]] = [[], []];
      for (let from: Origin | undefined = 'newest'; from !== undefined; ) {
        const startMs = performance.now();
        const pages: AsyncIterable<RecordPage> = new ConsoleCaller(url).follow('records.page', {
          topic,
          from,
          limit: 500,
        });
        for await (const { isDone, records, hasOlder, low } of pages) {
          if (isDone) seen.unshift(...records.map(({ timestamp }) => timestamp));
          from = hasOlder ? { before: low } : undefined;
        }
        took.push(performance.now() - startMs);
      }
      assert.deepEqual(seen, times);
      return `${took.length} pages of 500 records, each in ${median(took)} ms`;
    }),
};

export const consoleRecordsScenarios: readonly Scenario[] = [largeTopic, wideTopic, liveTail];
