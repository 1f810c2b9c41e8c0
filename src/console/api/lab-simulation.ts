import type { LabServerName } from './lab.ts';
import type { LabReplay } from './lab-replay.ts';

/** Simulated time per real time. */
export const SPEEDS: readonly number[] = [1 / 100, 1 / 30, 1 / 10, 1 / 3, 1, 3, 10];
/** How long a step waits for a message. Longer than it takes to detect any failure. */
export const MAX_STEP_MS = 25_000;

/** A server, or a client by the name of its process. */
export type Endpoint = LabServerName | { readonly role: 'client'; readonly name: string };

export interface MessagePartition {
  readonly topic: string;
  readonly partition: number;
}

/** What a message says, decoded from its bytes. Zxids are hexadecimal, as in events. */
export type MessageContent =
  | {
      readonly kind: 'vote';
      readonly leader: number;
      readonly epoch: number;
      readonly zxid: string;
      readonly round: number;
      /** The sender's state. */
      readonly state: 'LOOKING' | 'FOLLOWING' | 'LEADING' | 'OBSERVING';
    }
  /** `inform` tells an observer of a committed write. */
  | { readonly kind: 'proposal' | 'ack' | 'commit' | 'inform'; readonly zxid: string }
  /** A packet with which a follower or observer joins its leader, such as `DIFF` or `NEWLEADER`. */
  | { readonly kind: 'sync'; readonly name: string }
  /** A ZooKeeper write, such as `create`: from a client, from its server to the leader, and the reply. */
  | { readonly kind: 'write' | 'forward' | 'reply'; readonly name: string }
  /** `name` is the event's type, such as `NodeDeleted`. */
  | { readonly kind: 'watch'; readonly name: string; readonly path: string }
  /** The fetches are responses that have records. `fetch-position` is the follower's next request. */
  | {
      readonly kind: 'produce' | 'produce-ack' | 'follower-fetch' | 'fetch-position' | 'consumer-fetch';
      readonly partitions: readonly MessagePartition[];
    }
  /** Pings, group heartbeats, and fetches that move no records. */
  | { readonly kind: 'heartbeat'; readonly name: string };

export type MessageKind = MessageContent['kind'];

export type LabMessage = MessageContent & {
  readonly id: number;
  readonly from: Endpoint;
  readonly to: Endpoint;
  /** From 0, when it is sent, to 1, when it arrives. */
  readonly progress: number;
};

export interface TimeSettings {
  readonly isPaused: boolean;
  readonly speed: number;
  /** Slows the time while a message that the lesson is about travels. Setting only `speed` turns it off. */
  readonly isAutomatic: boolean;
  readonly showsHeartbeats: boolean;
}

export interface LabFrame extends TimeSettings {
  /** Differs from `speed` during automatic slow motion. */
  readonly currentSpeed: number;
  /** The cluster's wall clock, as in its events. */
  readonly nowMs: number;
  /** The messages in flight, oldest first. */
  readonly messages: readonly LabMessage[];
  /** Grows whenever a shown message is sent or arrives, and after each step. */
  readonly revision: number;
}

/** The time and the network of a lab whose servers run in the page. */
export interface LabSimulation {
  frame(): LabFrame;
  set(settings: Partial<TimeSettings>): void;
  /**
   * Runs until the next message has arrived, or has been sent if none is in flight, and pauses there. Resolves to
   * false if there was none within {@link MAX_STEP_MS}.
   */
  step(): Promise<boolean>;
}

/** The lab of the HTML file, as its page uses it. */
export interface PageLab {
  readonly simulation: LabSimulation;
  readonly replay: LabReplay;
  /** Takes the place of `fetch` for the console's paths `api/NAME` and `download/TICKET`. */
  fetch(
    path: string,
    init?: { readonly body?: string; readonly signal?: AbortSignal | null },
  ): Promise<Response>;
}

/** The global variable that holds the {@link PageLab}. */
export const PAGE_LAB = 'streamkeeperLab';
