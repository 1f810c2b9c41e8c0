import { assert } from '../../base/assert.ts';
import { epochOf, makeZxid } from '../../wire/zookeeper/zxid.ts';

export { counterOf, epochOf, makeZxid } from '../../wire/zookeeper/zxid.ts';

/**
 * Assigns zxids in order. A leader starts a new epoch, and a standalone server continues from the end of its
 * log.
 */
export class ZxidSource {
  private latest: number;

  constructor(last: number) {
    this.latest = last;
  }

  /** The last zxid assigned. */
  get last(): number {
    return this.latest;
  }

  next(): number {
    this.latest++;
    return this.latest;
  }

  /** Begins a leader's term: its first zxid is the one after (epoch, 0). */
  beginEpoch(epoch: number): void {
    assert(epoch > epochOf(this.latest), `epoch ${epoch} does not follow zxid 0x${this.latest.toString(16)}`);
    this.latest = makeZxid(epoch, 0);
  }
}
