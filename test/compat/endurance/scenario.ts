/**
 * The endurance run. docs/internals/measurements.md says what it shows.
 *
 * Segments roll after 30 s, and tombstones, offsets, producers and transactional ids expire after two minutes.
 * Some state cannot expire that soon:
 *
 * - Autopurge runs at most hourly, so the scenario runs `zkCleanup.sh` each minute.
 * - Config change notifications stay for 15 minutes, so the first 16 minutes of the steady phase are not
 *   judged.
 * - The event history, abandoned fetch sessions, deleted topics and cached partition keys do not reach their
 *   limits in an hour. They count as growth of the heap.
 * - Debezium's topic and its copy keep all records for the final comparison.
 *
 * Every 15 s, a preloaded script forces a garbage collection in each server and reads its resource usage. V8
 * grows the young generation in steps, so it is subtracted from RSS. That form of the RSS check has not judged
 * a run yet.
 */
import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { inspect } from 'node:util';
import { markdown } from '../../../bench/macro/table.ts';
import { createAdmin } from '../../../src/clients/index.ts';
import { LAST_RELEASE } from '../../../tools/peers/earlier-release.ts';
import { Missing } from '../../../tools/peers/toolbox.ts';
import type { Context, Scenario } from '../scenario.ts';
import { startChangePipeline } from './change-pipeline.ts';
import { checkLevels, checkProgress, samplesSince, usageTable, writePlots } from './figures.ts';
import { startLogCleanup } from './log-cleanup.ts';
import { Loops } from './loops.ts';
import { Sampler } from './sampler.ts';
import { serversOf, startCluster, startSnapshotCleanup, upgradeAndKill, watchServers } from './servers.ts';
import { startShortLivedClients } from './short-lived-clients.ts';
import { startSolrCloud } from './solr-cloud.ts';
import type { Checks, Setup } from './workload.ts';

const DEFAULT_MINUTES = 60;
const MINUTE_MS = 60_000;
const SAMPLES_PER_MINUTE = 4;

interface Run {
  readonly minutes: number;
  /** Receives the samples, the plots and the report. */
  readonly directory: string;
  say(text: string): void;
}

interface Outcome {
  readonly name: string;
  readonly hasPassed: boolean;
  readonly text: string;
}

/** Runs all checks, also after one has failed. */
async function evaluate({ say }: Run, checks: Checks): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const [name, check] of Object.entries(checks)) {
    try {
      outcomes.push({ name, hasPassed: true, text: await check() });
    } catch (error) {
      say(`${name}: FAILED with ${inspect(error)}`);
      outcomes.push({ name, hasPassed: false, text: `FAILED: ${`${error}`.split('\n')[0]}` });
    }
  }
  return outcomes;
}

function checkErrors({ failures, retries }: Loops): string {
  assert.equal(failures.length, 0, `${failures.length} errors, first of ${failures[0]}`);
  const counts = Object.entries(retries).map(([name, count]) => `${count} of ${name}`);
  return `retries: ${counts.join(', ') || 'none'}`;
}

function startSampling({ cluster, loops }: Setup, { directory, say }: Run, minute: () => number): Sampler {
  const servers = serversOf(cluster);
  const sampler = new Sampler(servers, loops, join(directory, 'samples.ndjson'));
  loops.start({
    name: 'samples',
    everyMs: MINUTE_MS / SAMPLES_PER_MINUTE,
    async step(round) {
      const sample = await sampler.take(minute());
      if (round % SAMPLES_PER_MINUTE !== 0) return;
      const heaps = servers.map(({ name }) => sample.servers[name]?.heap.toFixed(1) ?? '-');
      const counts = Object.entries(sample.progress).map(([name, count]) => `${name} ${count}`);
      say(`minute ${sample.minute.toFixed(0)}: heaps ${heaps.join(' ')} MiB; ${counts.join(', ')}`);
    },
  });
  return sampler;
}

async function runAndCheck(setup: Setup, run: Run): Promise<string> {
  const { cluster, loops } = setup;
  const { minutes, directory, say } = run;
  const workloadChecks = {
    ...(await startLogCleanup(setup)),
    ...(await startShortLivedClients(setup)),
    ...(await startSolrCloud(setup)),
    ...(await startChangePipeline(setup)),
    ...startSnapshotCleanup(setup),
  };
  const startMs = performance.now();
  const minute = (): number => (performance.now() - startMs) / MINUTE_MS;
  const { samples } = startSampling(setup, run, minute);
  const outcomes = await evaluate(run, {
    'Each server recovers from an upgrade and a kill': async () => {
      await upgradeAndKill(setup, (minutes * MINUTE_MS) / 3, say);
      return `from release ${LAST_RELEASE}, in ${minute().toFixed(1)} minutes`;
    },
  });

  const steadyStart = minute();
  const serverChecks = watchServers(cluster);
  if (outcomes.every(({ hasPassed }) => hasPassed)) {
    say('the steady phase begins');
    await delay((minutes * MINUTE_MS * 2) / 3);
  }
  const length = `${minute().toFixed(1)} minutes`;
  say('stopping the load for the final checks');
  await loops.stop();
  const servers = serversOf(cluster);
  writePlots(directory, samples, servers);
  const steady = samplesSince(samples, steadyStart);
  const final = await evaluate(run, {
    ...workloadChecks,
    ...serverChecks,
    'Clients get only retriable errors': () => checkErrors(loops),
    'Every program progresses until the end': () => checkProgress(steady),
    'Resource usage levels off': () => checkLevels(steady, servers),
  });
  outcomes.push(...final);

  const summary = `${loops.records} records in ${length}`;
  const rows = outcomes.map(({ name, text }) => [name, text]);
  const report = [
    `${summary}, on Node ${process.version}.`,
    usageTable(steady, servers),
    markdown(['Check', 'Result'], rows),
  ].join('\n\n');
  writeFileSync(join(directory, 'report.md'), `${report}\n`);
  say(report);
  const failed = outcomes.filter(({ hasPassed }) => !hasPassed).map(({ name }) => name);
  assert.equal(failed.length, 0, `failed checks: ${failed.join('; ')}. See ${directory}`);
  return `${summary}; resource usage: ${checkLevels(steady, servers)}`;
}

async function runScenario(context: Context): Promise<string> {
  if (process.platform !== 'linux') throw new Missing('Linux');
  const { toolbox, minutes = DEFAULT_MINUTES } = context;
  const directory = join(toolbox.root, '.cache/endurance', new Date().toISOString().replaceAll(':', '-'));
  mkdirSync(directory, { recursive: true });
  const say = (text: string): void => {
    // The same format as in the servers' logs.
    const line = `${new Date().toISOString()} ${text}`;
    appendFileSync(join(directory, 'progress.log'), `${line}\n`);
    context.say(line);
  };
  const cluster = await startCluster(toolbox);
  const admin = createAdmin({ bootstrapServers: cluster.bootstrap });
  const loops = new Loops(say);
  const cleanUps = [() => cluster.stop(), () => admin.close()];
  const defer: Setup['defer'] = (cleanUp) => void cleanUps.push(cleanUp);
  say(`results are in ${directory}, and logs in ${cluster.workspace.path}`);
  try {
    return await runAndCheck({ toolbox, cluster, admin, loops, defer }, { minutes, directory, say });
  } catch (error) {
    if (!(error instanceof Missing)) cluster.workspace.isKept = true;
    throw error;
  } finally {
    await loops.stop();
    for (const cleanUp of cleanUps.reverse()) await cleanUp();
  }
}

export const enduranceScenario: Scenario = {
  name: 'endurance',
  shows:
    'Debezium, Flink and SolrCloud lose nothing in an upgrade and kills, and the resource usage of the servers levels off',
  fullOnly: true,
  plan: { minutes: DEFAULT_MINUTES },
  minMinutes: 3,
  run: runScenario,
};
