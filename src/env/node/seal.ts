import { createHook } from 'node:async_hooks';
import crypto from 'node:crypto';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { Socket } from 'node:net';
import { format } from 'node:util';
import type { Clock } from '../clock.ts';
import { nodeTimers } from './node-timers.ts';

export type NondeterminismSource = 'timer' | 'clock' | 'randomness' | 'I/O';

/**
 * How closely code is monitored. `plain` omits error stacks, because servers create many errors. `imports`
 * also catches functions imported by name from `node:crypto`, and costs a few milliseconds per run. `origins`
 * traces where each timer and request comes from, and permanently slows promises in this process.
 */
export type MonitoringLevel = 'plain' | 'imports' | 'origins';

export interface SealDependencies {
  readonly scrutiny: MonitoringLevel;
  /** The clock behind `Date` and `performance.now`. */
  readonly clock: Clock;
  /** Replaces `Math.random`. */
  random(): number;
  /** Receives console output. */
  print(text: string): void;
  /**
   * Called when code accesses a real resource. The returned error is thrown if the access can still be
   * prevented.
   */
  breach(reach: NondeterminismSource, what: string): Error;
  unhandled(error: unknown): void;
}

type Change = readonly [owner: object, key: string, value: unknown];

const FILE_ACCESS = 'a file or a late import';

/** Node 26 runs each as one job, which `getActiveResourcesInfo` omits. Node 24 may still get that change. */
const UNLISTED_FILE_CALLS =
  Number.parseInt(process.versions.node, 10) < 24 ? [] : (['readFile', 'writeFile', 'appendFile'] as const);

/** Matched against the names from `getActiveResourcesInfo` and async hooks. */
const RESOURCES: readonly (readonly [RegExp, NondeterminismSource, string])[] = [
  [/^Timeout$/, 'timer', 'a timer of Node'],
  [/^(?:FSReq|FileHandle)/i, 'I/O', FILE_ACCESS],
  [/^(?:TCP|UDP|Connect|PipeConnect|GetAddrInfo|QueryWrap)/i, 'I/O', 'the network'],
  [/^(?:ProcessWrap|Worker)$/i, 'I/O', 'another process or thread'],
];

const resourceOf = (name: string) => RESOURCES.find(([pattern]) => pattern.test(name));

/**
 * Isolates simulated code from the real clock, timers, randomness and I/O. A simulation runs in rounds during
 * which no other code runs. Globals are replaced only for those rounds, so the rest of the process is
 * unaffected.
 */
export class Seal {
  private readonly dependencies: SealDependencies;
  private readonly changes: readonly Change[];

  constructor(dependencies: SealDependencies) {
    this.dependencies = dependencies;
    const speed: Change[] = dependencies.scrutiny === 'plain' ? [[Error, 'stackTraceLimit', 0]] : [];
    this.changes = [...this.substitutes(), ...this.refusals(), ...this.fileWatchers(), ...speed];
  }

  /** Node runs all promise reactions, and reports unhandled rejections, between two immediates. */
  nextRound(resume: () => void): void {
    let open = (): void => {};
    nodeTimers.soon(() => {
      open = this.close();
      resume();
    });
    nodeTimers.soon(() => open());
  }

  /** Resolves when the last round is over. */
  opened(): Promise<void> {
    return new Promise((resolve) => nodeTimers.soon(resolve));
  }

  private close(): () => void {
    const { scrutiny } = this.dependencies;
    const undos = [this.watchResources(), this.captureRejections(), ...this.changes.map(apply)];
    if (scrutiny !== 'plain') syncBuiltinESMExports();
    return () => {
      for (const undo of undos.reverse()) undo();
      if (scrutiny !== 'plain') syncBuiltinESMExports();
    };
  }

  private watchResources(): () => void {
    const { scrutiny, breach } = this.dependencies;
    const see = (name: string): void => {
      const [, reach, what] = resourceOf(name) ?? [];
      if (reach !== undefined && what !== undefined) breach(reach, what);
    };
    if (scrutiny === 'origins') {
      const hook = createHook({ init: (_, name) => (name === 'PROMISE' ? undefined : see(name)) }).enable();
      return () => hook.disable();
    }
    // No real operation can complete within a round, so any that was started is still active at its end.
    const before = process.getActiveResourcesInfo();
    return () => {
      for (const name of process.getActiveResourcesInfo()) {
        const index = before.indexOf(name);
        if (index < 0) see(name);
        else before.splice(index, 1);
      }
    };
  }

  private fileWatchers(): Change[] {
    return [fs, fs.promises].flatMap((owner) =>
      UNLISTED_FILE_CALLS.map((key): Change => {
        const watched = new Proxy(owner[key], {
          apply: (real, self, given) => {
            this.dependencies.breach('I/O', FILE_ACCESS);
            return Reflect.apply(real, self, given);
          },
        });
        return [owner, key, watched];
      }),
    );
  }

  private captureRejections(): () => void {
    const others = process.rawListeners('unhandledRejection') as NodeJS.UnhandledRejectionListener[];
    const { unhandled } = this.dependencies;
    process.removeAllListeners('unhandledRejection').on('unhandledRejection', unhandled);
    return () => {
      process.off('unhandledRejection', unhandled);
      for (const other of others) process.on('unhandledRejection', other);
    };
  }

  /** Globals that are not tied to a simulated process can simply be replaced by the simulation's versions. */
  private substitutes(): Change[] {
    const { clock, random, print } = this.dependencies;
    const date = new Proxy(Date, {
      construct: (real, given, heir) =>
        Reflect.construct(real, given.length === 0 ? [clock.nowMs()] : given, heir),
      apply: (real) => new real(clock.nowMs()).toString(),
    });
    const log = (...what: unknown[]): void => print(format(...what));
    return [
      [Date, 'now', () => clock.nowMs()],
      [globalThis, 'Date', date],
      [performance, 'now', () => clock.monotonicMs()],
      [Math, 'random', random],
      ...['log', 'info', 'debug', 'warn', 'error'].map((level): Change => [console, level, log]),
    ];
  }

  private refusals(): Change[] {
    const refuse = (reach: NondeterminismSource, what: string) => (): never => {
      throw this.dependencies.breach(reach, what);
    };
    const all = (
      reach: NondeterminismSource,
      owner: object,
      prefix: string,
      keys: readonly string[],
    ): Change[] => keys.map((key) => [owner, key, refuse(reach, `${prefix}${key}`)]);
    const hrtime = refuse('clock', 'process.hrtime');
    const refuseWrite = refuse('I/O', 'a socket');
    const { write } = Socket.prototype;
    function writeIfStandard(this: Socket & { fd?: number }, ...given: Parameters<typeof write>): boolean {
      return this.fd === 1 || this.fd === 2 ? write.apply(this, given) : refuseWrite();
    }
    return [
      ...all('timer', globalThis, '', ['setTimeout', 'setInterval', 'setImmediate']),
      ...all('timer', AbortSignal, 'AbortSignal.', ['timeout']),
      ...all('randomness', crypto, 'crypto.', ['randomUUID', 'randomBytes', 'randomInt', 'randomFillSync']),
      ...all('randomness', globalThis.crypto, 'crypto.', ['randomUUID', 'getRandomValues']),
      ...all('I/O', globalThis, '', ['fetch']),
      [process, 'hrtime', Object.assign(hrtime, { bigint: hrtime })],
      [Socket.prototype, 'connect', refuseWrite],
      [Socket.prototype, 'write', writeIfStandard],
    ];
  }
}

/** Returns a function that undoes the change. */
function apply([owner, key, value]: Change): () => void {
  const before = Object.getOwnPropertyDescriptor(owner, key);
  const enumerable = before?.enumerable ?? false;
  Object.defineProperty(owner, key, { value, enumerable, writable: true, configurable: true });
  return () => {
    if (before === undefined) Reflect.deleteProperty(owner, key);
    else Object.defineProperty(owner, key, before);
  };
}
