import type { Watch } from './ports.ts';

/**
 * Keeps at most one pending watch on a znode, so that reading it again does not add a second one. ZooKeeper
 * watches fire once each.
 */
export class WatchSlot {
  readonly #fire: () => void;
  #armed = false;

  constructor(fire: () => void) {
    this.#fire = fire;
  }

  /** Returns the watch to pass to a read, or undefined if one is already pending. */
  arm(): Watch | undefined {
    if (this.#armed) return undefined;
    this.#armed = true;
    return () => {
      this.#armed = false;
      this.#fire();
    };
  }
}
