import {
  CLUSTER_OPTIONS,
  type Snapshot,
  startCluster,
  TestCluster,
  type TestClusterOptions,
} from './cluster.ts';
import { refuseUnknown } from './common/checks.ts';

type Hook = (action: () => Promise<void>) => unknown;

/** Those of Vitest and Jest, or those of node:test and Mocha. */
export type RunnerHooks =
  | { readonly beforeAll: Hook; readonly beforeEach: Hook; readonly afterAll: Hook }
  | { readonly before: Hook; readonly beforeEach: Hook; readonly after: Hook };

export interface UseClusterOptions extends TestClusterOptions {
  /** Runs once; each test begins with what this has stored in the cluster. */
  readonly prepare?: (cluster: TestCluster) => Promise<unknown>;
}

/** One cluster for the tests of a file or a suite, which is clean before each of them. */
export function useCluster(hooks: RunnerHooks, options: UseClusterOptions = {}): TestCluster {
  refuseUnknown('useCluster', options, [...CLUSTER_OPTIONS, 'prepare']);
  const [first, last] =
    'beforeAll' in hooks ? [hooks.beforeAll, hooks.afterAll] : [hooks.before, hooks.after];
  if ([first, hooks.beforeEach, last].some((hook) => typeof hook !== 'function'))
    throw new TypeError(
      'useCluster takes { beforeAll, beforeEach, afterAll } or { before, beforeEach, after } of the runner',
    );
  const { prepare, ...rest } = options;
  const cluster = new TestCluster(rest);
  const open = async (): Promise<Snapshot | undefined> => {
    await cluster.open();
    if (prepare === undefined) return undefined;
    await prepare(cluster);
    return cluster.snapshot();
  };
  let opening: Promise<Snapshot | undefined> | undefined;
  const opened = () => {
    opening ??= open();
    return opening;
  };
  let outerTest: AbortSignal | undefined;
  first(async () => void (await opened()));
  // Without a parameter of its own, which Jest would take for `done` and Vitest for fixtures.
  hooks.beforeEach(async function cleanCluster() {
    if ('before' in hooks) {
      // node:test calls the hook for subtests, too, while their parent is at work. A test's signal tells of its end.
      if (outerTest?.aborted === false) return;
      // biome-ignore lint/complexity/noArguments: see above
      outerTest = (arguments[0] as { signal?: AbortSignal } | undefined)?.signal;
    }
    const prepared = await opened();
    await (prepared === undefined ? cluster.reset() : cluster.restore(prepared));
  });
  last(() => cluster.close());
  return cluster;
}

/** For `test.extend` of Vitest and Playwright: a cluster of its own for each test that asks for it, also for concurrent ones. */
export function clusterFixture(
  options: TestClusterOptions = {},
): (context: object, use: (cluster: TestCluster) => Promise<void>) => Promise<void> {
  // biome-ignore lint/correctness/noEmptyPattern: runners read from this pattern which fixtures are needed
  return async ({}, use) => {
    const cluster = await startCluster(options);
    try {
      await use(cluster);
    } finally {
      await cluster.close();
    }
  };
}
