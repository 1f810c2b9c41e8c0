/** Takes 16 MiB. Later offsets are not covered. */
const MAX_OFFSETS = 2 ** 27;

/**
 * One bit for each offset of the dirty section, which is set if a later record has the same key. The second pass of
 * a cleaning reads the bits in order, instead of hashing each key again and searching the offset map.
 */
export class SupersededOffsets {
  private readonly firstOffset: number;
  private readonly bits: Uint8Array;
  private lastRecordOffset: number;
  private lastCoveredOffset = -1;
  /** A producer can write an uncompressed batch whose records repeat offsets. A bit then identifies no record. */
  private isAscending = true;

  constructor(firstOffset: number, endOffset: number) {
    this.firstOffset = firstOffset;
    this.lastRecordOffset = firstOffset - 1;
    this.bits = new Uint8Array(Math.ceil(Math.max(0, Math.min(endOffset - firstOffset, MAX_OFFSETS)) / 8));
  }

  /** `previousOffset` is that of the last record with the same key, or -1. */
  addRecord(offset: number, previousOffset: number): void {
    if (offset <= this.lastRecordOffset) this.isAscending = false;
    this.lastRecordOffset = offset;
    const bit = previousOffset - this.firstOffset;
    if (this.isInRange(bit)) this.bits[bit >> 3] = (this.bits[bit >> 3] ?? 0) | (1 << (bit & 7));
  }

  /** Call it when all records of a batch have been added. */
  endBatch(lastOffset: number): void {
    if (this.isInRange(lastOffset - this.firstOffset)) this.lastCoveredOffset = lastOffset;
  }

  /** Whether {@link has} knows the records of a batch. */
  covers(baseOffset: number, lastOffset: number): boolean {
    return this.isAscending && baseOffset >= this.firstOffset && lastOffset <= this.lastCoveredOffset;
  }

  has(offset: number): boolean {
    const bit = offset - this.firstOffset;
    return this.isInRange(bit) && ((this.bits[bit >> 3] ?? 0) & (1 << (bit & 7))) !== 0;
  }

  private isInRange(bit: number): boolean {
    return bit >= 0 && bit < 8 * this.bits.length;
  }
}
