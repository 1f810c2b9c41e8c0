import type { LessonId } from './lessons.ts';

/** The limits of a run that can be replayed. `minutes` are simulated, and include skips. */
export const RUN_LIMITS = {
  linkCharacters: 100_000,
  actions: 10_000,
  inputBytes: 2_000_000,
  minutes: 60,
  /** Of the whole cluster, including deleted ones. Only for links. */
  partitions: 1000,
} as const;

/** Why a run has no link, or why a link is not replayed. */
export type RunRefusal =
  | 'damaged'
  | 'otherBuild'
  | 'unknownLesson'
  | 'tooLarge'
  | 'tooLong'
  | 'tooManyPartitions'
  | 'unsupportedPattern';

export type ReplayOutcome = 'replayed' | 'diverged' | 'stopped';

export interface ReplayNotice {
  readonly code: RunRefusal | ReplayOutcome | 'overBudget';
  /** The lesson of a refused link. */
  readonly lesson?: LessonId | undefined;
}

export interface ReplayStatus {
  /** Grows whenever a link or a replay replaces the run. */
  readonly opened: number;
  /** From 0 to 1 during a replay. */
  readonly progress: number | null;
  readonly notice: ReplayNotice | null;
  /** Whether the frame and the picture are those of an earlier message. */
  readonly isRewound: boolean;
}

/** The parameters of a link's fragment. With only `lesson`, the link starts that lesson. */
export interface RunLink {
  readonly lesson?: string | undefined;
  readonly run?: string | undefined;
}

/** The links and the past of a lab whose servers run in the page. A run begins with each reset or lesson. */
export interface LabReplay {
  status(): ReplayStatus;
  /** A link to the shown moment. */
  link(): Promise<RunLink | RunRefusal>;
  /** A link that is refused leaves the current run as it is. A replay ends paused. */
  open(link: RunLink): Promise<void>;
  /** Pauses, and shows the previous message. False if no earlier one is stored. */
  stepBack(): boolean;
  showPresent(): void;
  hasEvent(key: string): boolean;
  /** Replays the run up to this event, or else up to the shown message, and discards the rest. */
  continueFrom(eventKey?: string): Promise<void>;
  /** Ends the replay where it is. */
  stop(): void;
  dismissNotice(): void;
}
