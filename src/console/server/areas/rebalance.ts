import { errorMessage } from '../../../base/error-message.ts';
import { JobRun } from '../../../clients/kafka/maintenance/job-run.ts';
import type { Plan } from '../../../clients/kafka/maintenance/plan.ts';
import type { RebalanceProgress, rebalanceCalls } from '../../api/rebalance.ts';
import { ConsoleError, failureOf } from '../common/console-error.ts';
import type { AreaDependencies, Handlers } from '../common/handlers.ts';
import { type Basis, fingerprintOf, planOf, previewOf, readBasis, type Scope } from './rebalance-plan.ts';

/** The number of previews that may be planned at a time, and of plans that are kept. */
const MAX_PREVIEWS = 4;
/** The number of partitions that move at a time. */
const CONCURRENCY = 10;
const ELECTIONS_PER_REQUEST = 1000;
const MAX_WARNINGS = 20;

interface Previewed {
  readonly scope: Scope;
  readonly plan: Plan;
  readonly fingerprint: string;
}

/** One rebalance or election. It continues after the page is closed. */
class Rebalance {
  progress: RebalanceProgress;
  readonly done: Promise<void>;
  private readonly deps: AreaDependencies;
  private readonly stopping = new AbortController();

  constructor(
    deps: AreaDependencies,
    id: string,
    { scope: { kind }, plan }: Previewed,
    basis: Basis,
    throttleBytesPerSecond: number | undefined,
  ) {
    this.deps = deps;
    const total = kind === 'leaders' ? plan.elections.length : plan.moves.length;
    this.progress = {
      id,
      kind,
      state: 'running',
      completed: 0,
      total,
      remainingBytes: 0,
      waitingFor: [],
      warnings: [],
      failure: null,
    };
    const stop = () => this.stop();
    deps.closing.addEventListener('abort', stop);
    this.done = (kind === 'leaders' ? this.elect(plan) : this.move(plan, basis, throttleBytesPerSecond))
      .then(
        () => this.update({ state: 'done', completed: total }),
        (error: unknown) => this.failed(error),
      )
      .finally(() => deps.closing.removeEventListener('abort', stop));
  }

  /** Cancels the moves in flight and removes the throttle. Completed moves stay. */
  stop(): void {
    this.stopping.abort();
  }

  private update(changes: Partial<RebalanceProgress>): void {
    this.progress = { ...this.progress, ...changes };
  }

  private failed(error: unknown): void {
    if (this.stopping.signal.aborted) {
      this.update({ state: 'stopped' });
      return;
    }
    this.deps.env.log.warn('a rebalance started from the console has failed', { error });
    this.update({
      state: 'failed',
      failure: { code: failureOf(error)?.code ?? 'ERROR', message: errorMessage(error) },
    });
  }

  private move(
    plan: Plan,
    { job, layout }: Basis,
    throttleBytesPerSecond: number | undefined,
  ): Promise<void> {
    const { env, clusters } = this.deps;
    return new JobRun(env, clusters.admin(), {
      throttleBytesPerSecond,
      concurrency: CONCURRENCY,
      signal: this.stopping.signal,
      onCompleted: (completed) => this.update({ completed }),
      onProgress: ({ remainingBytesInFlight, offlineBrokers }) =>
        this.update({ remainingBytes: remainingBytesInFlight, waitingFor: offlineBrokers }),
      onWarning: (text) => {
        env.log.warn(text);
        this.update({ warnings: [...this.progress.warnings, text].slice(-MAX_WARNINGS) });
      },
    }).execute(job, layout, plan);
  }

  private async elect({ elections }: Plan): Promise<void> {
    const { signal } = this.stopping;
    for (let at = 0; at < elections.length; at += ELECTIONS_PER_REQUEST) {
      const partitions = elections.slice(at, at + ELECTIONS_PER_REQUEST);
      const outcomes = await this.deps.clusters
        .admin()
        .electLeaders('PREFERRED', { partitions, signal })
        .settled();
      const errors = [...outcomes.values()].filter(
        (error) => error !== undefined && error.code !== 'ELECTION_NOT_NEEDED',
      );
      this.update({ completed: at + partitions.length - errors.length });
      if (errors.length > 0) throw errors[0];
    }
  }
}

export function rebalanceHandlers(deps: AreaDependencies): Handlers<typeof rebalanceCalls> {
  const previews = new Map<string, Previewed>();
  let planning = 0;
  let latest: Rebalance | undefined;

  const refuseRunning = (): void => {
    if (latest?.progress.state === 'running')
      throw new ConsoleError(
        'REASSIGNMENT_IN_PROGRESS',
        'a rebalance is running: wait for it, or stop it',
        409,
      );
  };

  return {
    async previewRebalance(scope, signal) {
      refuseRunning();
      if (planning >= MAX_PREVIEWS)
        throw new ConsoleError('BUSY', `${MAX_PREVIEWS} previews are being planned: try again later`, 429);
      planning++;
      try {
        const basis = await readBasis(deps, scope, signal);
        const plan = await planOf(deps, scope.kind, basis, signal);
        const id = deps.env.random.bytes(12).toString('hex');
        previews.set(id, { scope, plan, fingerprint: fingerprintOf(basis) });
        for (const old of [...previews.keys()].slice(0, -MAX_PREVIEWS)) previews.delete(old);
        return { id, ...(await previewOf(deps, basis, plan, signal)) };
      } finally {
        planning--;
      }
    },
    async startRebalance({ id, throttleBytesPerSecond }, signal) {
      refuseRunning();
      const previewed = previews.get(id);
      if (previewed === undefined)
        throw new ConsoleError('STALE_PREVIEW', 'this preview has expired: preview again', 409);
      if (previewed.scope.kind === 'leaders' && throttleBytesPerSecond !== undefined)
        throw new ConsoleError('BAD_REQUEST', 'an election copies no data: omit the throttle');
      const basis = await readBasis(deps, previewed.scope, signal);
      if (fingerprintOf(basis) !== previewed.fingerprint)
        throw new ConsoleError(
          'STALE_PREVIEW',
          'the cluster has changed since the preview: preview again',
          409,
        );
      // Another call may have started one, or the console may have closed, during the read.
      refuseRunning();
      deps.closing.throwIfAborted();
      previews.delete(id);
      latest = new Rebalance(deps, id, previewed, basis, throttleBytesPerSecond);
      deps.clusters.keepOpenFor(latest.done);
      return null;
    },
    rebalanceProgress: async () => latest?.progress ?? null,
    async stopRebalance() {
      latest?.stop();
      await latest?.done;
      return null;
    },
  };
}
