import { type LabPicture, labPictureCalls } from '../../console/api/lab-picture.ts';
import type { PageLab } from '../../console/api/lab-simulation.ts';
import type { LessonId } from '../../console/api/lessons.ts';
import { DirectConsole } from '../../console/server/direct-console.ts';
import type { Env } from '../../env/env.ts';
import type { Log } from '../../env/log.ts';
import { MemoryDisk } from '../../env/memory/memory-disk.ts';
import { MemoryNet } from '../../env/memory/memory-net.ts';
import { SimRandom } from '../../env/sim/sim-random.ts';
import type { ClusterEvent } from '../../events/event.ts';
import { Lab } from '../cluster/lab.ts';
import { withShortSampleLogs } from '../cluster/layout.ts';
import { PartitionBudget } from '../cluster/partition-budget.ts';
import { type LabHandlers, labConsoleOptions, labHandlers, type TerminalHandlers } from '../lab-console.ts';
import { RunPatterns } from '../terminal/run-patterns.ts';
import { Playback } from './playback.ts';
import { RecordedCalls } from './recorded-calls.ts';
import { ActionLog, type Position } from './recording/action-log.ts';
import { FULL_SPEED_PATHS, OUTSIDE_RUN_PATHS, UNRECORDED_PATHS } from './recording/call-paths.ts';
import { MessageHistory } from './recording/message-history.ts';
import { bodyOf, type Input, type Recording } from './recording/recording.ts';
import { type NextTurn, SimulatedClock } from './simulated-clock.ts';
import { SimulatedNetwork } from './simulated-network.ts';
import type { MessageChange } from './transit.ts';

/** As in the tutorials. */
const FIRST_PORTS = { broker: 9092, zookeeper: 2181 };
/** Pictures remember what earlier ones showed, such as the keys of compacted records, and no page polls in a replay. */
const PICTURE_EVERY_MS = 1000;
/** A replay stores the messages of at least this much time before its end. */
const MIN_HISTORY_MS = 5000;

interface Dependencies {
  readonly start: Recording['start'];
  readonly nextTurn: NextTurn;
  readonly log: Log;
  /** The number of earlier runs. */
  readonly generation: number;
  readonly terminal: TerminalHandlers;
  /** Replaces this run. */
  restart(lesson: LessonId | null): Promise<void>;
}

/** One cluster with its own clock, generator and console, so that only its start and its actions determine it. */
export class Run {
  readonly deps: Dependencies;
  readonly clock: SimulatedClock;
  readonly lab: Lab;
  readonly playback: Playback;
  readonly calls: RecordedCalls;
  readonly history = new MessageHistory();
  readonly patterns = new RunPatterns();
  readonly budget = new PartitionBudget();
  /** Set if the run came from a link. Any other run may exceed the budget. */
  onOverBudget: (() => void) | undefined;
  /** Earlier messages are not stored. */
  historyFromMs = Number.POSITIVE_INFINITY;
  private readonly network: SimulatedNetwork;
  private readonly handlers: LabHandlers;
  private readonly served: DirectConsole;
  private readonly actions = new ActionLog();
  private firstTabs: number[] = [];
  private chosenTopic: string | undefined;
  private isMomentDue = false;

  private constructor(deps: Dependencies, env: Env & { clock: SimulatedClock }, lab: Lab) {
    const { clock } = env;
    const { machines } = lab;
    this.deps = deps;
    this.clock = clock;
    this.lab = lab;
    this.network = new SimulatedNetwork(machines, (name, id) => lab.shownTopic(name, id));
    machines.netOf = (owner, own) => this.network.netOf(owner, own);
    this.playback = new Playback({
      clock,
      clusterClock: machines.clock,
      transit: this.network.transit,
      slowsFor: (kind) => lab.slowsFor(kind),
      onMessage: (change) => this.storeMoment(change),
    });
    this.handlers = labHandlers(lab);
    const options = labConsoleOptions(lab, this.pageHandlers(), deps.terminal);
    this.served = new DirectConsole(lab.attachConsole(env), { ...options, port: 0 });
    this.calls = new RecordedCalls({ clock, serve: this.serve, record: (input) => this.record(input) });
  }

  static async open(deps: Dependencies): Promise<Run> {
    const clock = new SimulatedClock(deps.start.epochMs, deps.nextTurn);
    const env = {
      clock,
      timers: clock,
      random: new SimRandom(deps.start.seed),
      net: new MemoryNet(clock),
      disk: new MemoryDisk(clock),
      log: deps.log,
    };
    return new Run(deps, env, await Lab.open(env, FIRST_PORTS, withShortSampleLogs));
  }

  async start(): Promise<void> {
    const { lab, handlers } = this;
    const { lesson } = this.deps.start;
    const { signal } = new AbortController();
    await this.playback.atFullSpeed<unknown>(() =>
      lesson === null ? lab.reset() : handlers['lab.startLesson']({ lesson }, signal),
    );
    this.historyFromMs = 0;
    const { pictures, closed } = lab.cluster;
    const timer = lab.machines.time.machine('client').timers.every(PICTURE_EVERY_MS, () => pictures.take());
    closed.addEventListener('abort', () => timer.cancel());
    this.clock.beforeTurn = () => {
      if (closed.aborted || this.budget.isExceeded) return;
      this.budget.update(pictures.newestTree());
      if (this.budget.isExceeded) this.onOverBudget?.();
    };
    const { tabs } = await this.deps.terminal['lab.terminal']({ tab: 1 }, signal);
    this.firstTabs = tabs.map(({ id }) => id);
  }

  async close(): Promise<void> {
    this.historyFromMs = Number.POSITIVE_INFINITY;
    await this.clock.whenSettled(() => this.playback.atFullSpeed(() => this.lab.close()));
    this.served.close();
  }

  readonly fetch: PageLab['fetch'] = (path, init = {}) => {
    const { body = '', signal } = init;
    if (OUTSIDE_RUN_PATHS.has(path)) return this.serve(path, init);
    // The chosen topic decides which messages are shown, and what the stored pictures have.
    const topic = topicOf({ kind: 'call', path, body }) ?? this.chosenTopic;
    if (UNRECORDED_PATHS.has(path) && topic === this.chosenTopic)
      return this.clock.whenSettled(() => this.serve(path, init));
    return this.calls.fetch(path, body, signal);
  };

  position(): Position {
    return {
      atMs: this.clock.monotonicMs(),
      nowMs: this.lab.machines.clock.nowMs(),
      checksum: this.network.checksum,
      actions: this.actions.count,
    };
  }

  /** The run up to the event, or else up to the shown moment. Undefined if it has too many or too large actions. */
  recording(event?: ClusterEvent): Promise<Recording | undefined> {
    const { actions, history } = this;
    return this.clock.whenSettled(() => {
      const present = this.position();
      const excerpt = event ? actions.untilEvent(event, present) : actions.until(history.shown ?? present);
      if (excerpt === undefined) return undefined;
      return {
        start: this.deps.start,
        tabs: this.firstTabs,
        ...excerpt,
        historyFromMs: Math.max(0, Math.min(history.oldestMs, excerpt.end.atMs - MIN_HISTORY_MS)),
        showsHeartbeats: this.playback.settings.showsHeartbeats,
      };
    });
  }

  private readonly serve: PageLab['fetch'] = (path, init) => {
    const respond = (): Promise<Response> => this.served.fetch(path, init);
    return FULL_SPEED_PATHS.has(path) ? this.playback.atFullSpeed(respond) : respond();
  };

  private pageHandlers(): LabHandlers {
    const { handlers, history } = this;
    const { generation, restart } = this.deps;
    return {
      ...handlers,
      'lab.reset': () => restart(null).then(() => null),
      'lab.startLesson': ({ lesson }) => restart(lesson).then(() => null),
      'lab.state': async (input, signal) => ({ ...(await handlers['lab.state'](input, signal)), generation }),
      'lab.picture': async (input, signal) =>
        history.shown === undefined || input.at !== undefined
          ? handlers['lab.picture'](input, signal)
          : { event: null, picture: JSON.parse(history.shown.pictureJson) as LabPicture },
    };
  }

  private record(input: Input): void {
    const before = this.position();
    const isOfLab = input.kind === 'call' && input.path.startsWith('api/lab.');
    const events = isOfLab ? this.lab.events().filter(({ timeMs }) => timeMs === before.nowMs) : [];
    this.actions.add({ before, events, input });
    this.chosenTopic = topicOf(input) ?? this.chosenTopic;
    this.history.show(undefined);
  }

  /** Stores the moments at which a step would pause. */
  private storeMoment(change: MessageChange): void {
    if (this.isMomentDue || this.clock.monotonicMs() < this.historyFromMs) return;
    if (change === 'sent' && this.network.transit.messages().some(({ progress }) => progress > 0)) return;
    this.isMomentDue = true;
    const { pictures } = this.lab.cluster;
    void this.clock.whenSettled(() => {
      this.isMomentDue = false;
      const messages = this.network.transit.messages();
      this.history.add({ ...this.position(), messages, pictureJson: JSON.stringify(pictures.take()) });
    });
  }
}

function topicOf(input: Input): string | undefined {
  const body = bodyOf(input, 'api/lab.picture', labPictureCalls['lab.picture'].takes);
  return body?.at === undefined ? body?.topic : undefined;
}
