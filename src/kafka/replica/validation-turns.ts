import type { TimeSlicer } from '../../base/time-slicer.ts';
import { BatchField, COMPRESSION_MASK, LegacyField } from '../../wire/kafka/records/batch.ts';

/** Smaller batches are soon validated, unless they are compressed. */
const LARGE_BYTES = 16 * 1024;
/** The pace sets a timer when it is told, which one quick batch is not worth. */
const MIN_REPORTED_US = 200;
/** Nobody knows how much of a batch was unpacked before it was refused: a step at most, and little of a small one. */
const REFUSED_US = 3000;
const REFUSED_US_PER_BYTE = 3;

/** Which batches are validated in this turn: those that are sure to be quick, and as many others as it has room for. */
export class ValidationTurns {
  private readonly pace: TimeSlicer;
  private readonly waiting: (() => void)[] = [];
  private unreportedUs = 0;

  constructor(pace: TimeSlicer) {
    this.pace = pace;
  }

  mustWait(records: Buffer): boolean {
    return this.pace.isSpent && mayTakeLong(records);
  }

  /** In a turn with room, in the order of the calls. */
  later<T>(validate: () => T | Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.waiting.length === 0) this.pace.later(() => this.drain());
      this.waiting.push(() => {
        try {
          resolve(validate());
        } catch (error) {
          reject(error);
        }
      });
    });
  }

  count(records: Buffer, tookUs: number): void {
    if (!mayTakeLong(records)) return;
    this.unreportedUs += tookUs;
    if (this.unreportedUs < MIN_REPORTED_US) return;
    this.pace.spend(this.unreportedUs);
    this.unreportedUs = 0;
  }

  countRefused(records: Buffer): void {
    this.count(records, Math.min(REFUSED_US, records.length * REFUSED_US_PER_BYTE));
  }

  private drain(): void {
    while (this.waiting.length > 0 && !this.pace.isSpent) this.waiting.shift()?.();
    if (this.waiting.length > 0) this.pace.later(() => this.drain());
  }
}

/** Of bytes that may be anything. A compressed batch that is not the first is refused without being unpacked. */
function mayTakeLong(records: Buffer): boolean {
  if (records.length >= LARGE_BYTES) return true;
  const codecAt = records[BatchField.magic] === 2 ? BatchField.attributes + 1 : LegacyField.attributes;
  return ((records[codecAt] ?? 0) & COMPRESSION_MASK) !== 0;
}
