/** Finds out which test files could notice a mutation: those that run its statement, or in which it would change its condition. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { repositoryPath } from '../support/paths.ts';
import type { BuildCopy } from './build-copy.ts';
import { addProbes, digest, type Mutation } from './mutations.ts';
import { firstFailure, type PassedFile, type TestFile } from './run-tests.ts';

const CACHE = repositoryPath('.cache/mutation');
const CPU_LIMIT_S = 1800;
const LOADING_MS = { shared: 50, ownProcess: 800 };

export interface Source {
  readonly file: string;
  readonly text: string;
  readonly mutations: readonly Mutation[];
}

export interface Coverage extends TestFile {
  readonly cpuMs: number;
  readonly reached: ReadonlySet<string>;
}

export interface CoverageRequest {
  readonly sources: readonly Source[];
  readonly drawn: readonly Mutation[];
  readonly tests: readonly TestFile[];
  readonly jobs: number;
  readonly measuresAll: boolean;
}

interface CachedFile extends PassedFile {
  /** The name of the file that lists the mutations that had a probe. */
  readonly probed?: string;
}

const readCached = <T>(name: string): T => JSON.parse(readFileSync(join(CACHE, name), 'utf8')) as T;

/**
 * Measures the test files that are new or changed, or that were measured without a probe for a drawn mutation.
 * Throws if a test fails.
 */
export async function measureCoverage(copy: BuildCopy, request: CoverageRequest): Promise<Coverage[]> {
  const { sources, drawn, tests, jobs, measuresAll } = request;
  mkdirSync(CACHE, { recursive: true });
  const cached = readdirSync(CACHE);
  const cacheName = (file: string): string =>
    `${digest(file + readFileSync(copy.compiled(file), 'utf8'))}.json`;
  const sufficient = cached.filter((name) => {
    const ids = new Set(name.startsWith('probed-') ? readCached<string[]>(name) : []);
    return drawn.every(({ id }) => ids.has(id));
  });
  const isUsable = (name: string): boolean =>
    cached.includes(name) && sufficient.includes(readCached<CachedFile>(name).probed ?? '');
  const missing = tests.filter(({ file }) => measuresAll || !isUsable(cacheName(file)));
  if (missing.length > 0) {
    const ids = JSON.stringify(sources.flatMap(({ mutations }) => mutations.map(({ id }) => id)));
    const probed = `probed-${digest(ids)}.json`;
    writeFileSync(join(CACHE, probed), ids);
    const probes = pathToFileURL(copy.compiled('test/mutation/probes.ts')).href;
    for (const { file, text, mutations } of sources) copy.replace(file, addProbes(text, mutations, probes));
    let count = 0;
    const measure = async (job: number): Promise<void> => {
      const own = missing.filter((_, index) => index % jobs === job);
      const failure = await firstFailure(copy, own, CPU_LIMIT_S, (passed) => {
        writeFileSync(join(CACHE, cacheName(passed.file)), JSON.stringify({ probed, ...passed }));
        if (count++ % 25 === 0) console.error(`measuring coverage: test file ${count} of ${missing.length}`);
      });
      if (failure !== undefined) throw new Error(`a test fails without a mutation: ${failure}`);
    };
    await Promise.all(Array.from({ length: jobs }, (_, job) => measure(job)));
    copy.restore();
  }
  return tests.map((test) => {
    const { cpuMs, reached } = readCached<CachedFile>(cacheName(test.file));
    const loadingMs = test.needsOwnProcess ? LOADING_MS.ownProcess : LOADING_MS.shared;
    return { ...test, cpuMs: cpuMs + loadingMs, reached: new Set(reached) };
  });
}

/**
 * The test files that reach a mutation. Those that are about its source file come first: they reach code
 * there that few others do, in little time.
 */
export function rankTests(coverage: readonly Coverage[], source: Source, mutation: Mutation): Coverage[] {
  const reaching = (id: string): Coverage[] => coverage.filter(({ reached }) => reached.has(id));
  const scores = new Map<Coverage, number>();
  for (const { id } of source.mutations) {
    const tests = reaching(id);
    for (const test of tests)
      scores.set(test, (scores.get(test) ?? 0) + 1 / tests.length / Math.sqrt(test.cpuMs));
  }
  return reaching(mutation.id).sort((a, b) => (scores.get(b) ?? 0) - (scores.get(a) ?? 0));
}
