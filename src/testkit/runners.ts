import {
  CLUSTER_OPTIONS,
  type Snapshot,
  startCluster,
  TestCluster,
  type TestClusterOptions,
} from './cluster.ts';
import { refuseUnknown } from './common/checks.ts';

type Hook = (action: () => Promise<void>) => unknown;

/** The hooks of Vitest and Jest, or of node:test and Mocha. */
export type RunnerHooks =
  | { readonly beforeAll: Hook; readonly beforeEach: Hook; readonly afterAll: Hook }
  | { readonly before: Hook; readonly beforeEach: Hook; readonly after: Hook };

export interface UseClusterOptions extends TestClusterOptions {
  /** Runs once. Each test starts with the data that it stored in the cluster. */
  readonly prepare?: (cluster: TestCluster) => Promise<unknown>;
}

/** Shares one cluster among the tests of a file or suite, and resets it before each test. */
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
  // Declares no parameter, which Jest would treat as `done` and Vitest as fixtures.
  hooks.beforeEach(async function cleanCluster() {
    if ('before' in hooks) {
      // node:test also calls the hook for subtests while the parent is running. A test's signal is aborted
      // when it ends.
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

/**
 * A fixture for `test.extend` in Vitest and Playwright. Each test that uses it gets its own cluster, so tests
 * can run concurrently.
 */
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
