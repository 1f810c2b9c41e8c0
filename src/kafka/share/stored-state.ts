import { isDeepStrictEqual } from 'node:util';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { combineBatches, isDone, type StateBatch } from '../coordinator/share/state-batches.ts';
import {
  type ShareKey,
  type StateAnswer,
  type StateKeeper,
  UNSET,
} from '../coordinator/share/state-requests.ts';
import type { Unwritten } from './in-flight.ts';

/** What a leader knows to be kept of a share partition, and its way there. One call at a time. */
export class StoredState {
  startOffset = UNSET;
  batches: readonly StateBatch[] = [];
  private readonly keeper: StateKeeper;
  private readonly key: ShareKey;
  private stateEpoch = UNSET;
  /** In which the state was last read: a leader that has come in between has fenced it. */
  private leaderEpoch = UNSET;

  constructor(keeper: StateKeeper, key: ShareKey) {
    this.keeper = keeper;
    this.key = key;
  }

  /** Behind the last offset of which something is kept. */
  get endOffset(): number {
    return (this.batches.at(-1)?.lastOffset ?? this.startOffset - 1) + 1;
  }

  /** Takes the state over; `isAsKnown` says whether nobody else has changed it since the last call. */
  async read(leaderEpoch: number): Promise<StateAnswer & { readonly isAsKnown: boolean }> {
    const response = await this.keeper.ask('read', this.key, { leaderEpoch });
    if (response.errorCode !== ErrorCode.NONE) return { isAsKnown: false, ...response };
    const { stateEpoch, startOffset } = response;
    const batches = combineBatches([], response.stateBatches, startOffset);
    const isAsKnown =
      stateEpoch === this.stateEpoch &&
      startOffset === this.startOffset &&
      isDeepStrictEqual(batches, this.batches);
    this.stateEpoch = stateEpoch;
    this.leaderEpoch = leaderEpoch;
    this.startOffset = startOffset;
    this.batches = batches;
    return { isAsKnown, ...response };
  }

  async write({
    startOffset,
    deliveryCompleteCount,
    stateBatches,
  }: Omit<Unwritten, 'change'>): Promise<StateAnswer> {
    const { stateEpoch, leaderEpoch } = this;
    const response = await this.keeper.ask('write', this.key, {
      stateEpoch,
      leaderEpoch,
      startOffset,
      deliveryCompleteCount,
      stateBatches: combineBatches([], stateBatches, startOffset),
    });
    if (response.errorCode !== ErrorCode.NONE) return response;
    this.startOffset = startOffset;
    this.batches = combineBatches(this.batches, stateBatches, startOffset);
    return response;
  }

  /** Forgets all from the offset on, which may lie below the start offset. The state has to be read again then. */
  async rewind(endOffset: number): Promise<StateAnswer> {
    const startOffset = Math.min(this.startOffset, endOffset);
    const stateBatches = this.batches
      .filter(({ firstOffset }) => firstOffset < endOffset)
      .map((batch) => ({ ...batch, lastOffset: Math.min(batch.lastOffset, endOffset - 1) }));
    // In the state's own epoch it would be taken for a request that comes twice.
    const response = await this.keeper.ask('initialize', this.key, { stateEpoch: UNSET, startOffset });
    if (response.errorCode !== ErrorCode.NONE || stateBatches.length === 0) return response;
    const deliveryCompleteCount = stateBatches
      .filter(({ deliveryState }) => isDone(deliveryState))
      .reduce((count, { firstOffset, lastOffset }) => count + lastOffset - firstOffset + 1, 0);
    return this.write({
      startOffset,
      deliveryCompleteCount: Math.min(deliveryCompleteCount, 0x7fff_ffff),
      stateBatches,
    });
  }
}
