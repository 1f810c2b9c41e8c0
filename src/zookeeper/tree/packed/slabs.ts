import { Span } from './span.ts';

const SLAB_BYTES = 256 * 1024;
/** Number of empty slabs kept for reuse, because the garbage collector frees them slowly. */
const MAX_SPARE = 4;
/** Record header: the id (NONE once freed) and the length. */
const HEAD_BYTES = 8;
const PAGE_BITS = 11;
const PAGE_MASK = (1 << PAGE_BITS) - 1;

/** The null record id. */
export const NONE = 0;

interface Slab {
  readonly number: number;
  readonly memory: Span;
  usedBytes: number;
  liveBytes: number;
}

/**
 * Byte records with numeric ids, stored outside the JavaScript heap. Records are appended to a slab, and a
 * slab that is more than half unused is compacted immediately. Memory use is therefore at most twice the live
 * size, and no call moves more than a slab or two.
 */
export class Slabs {
  private readonly slabBytes: number;
  private readonly slabs: (Slab | undefined)[] = [];
  private readonly vacantSlabs: number[] = [];
  private readonly spare: Span[] = [];
  private filling: Slab;
  /**
   * Slab and offset of each record, paged so that growth copies nothing. A free id stores the next free id
   * and offset 0.
   */
  private readonly places: Int32Array[] = [];
  private lastId = NONE;
  private freeId = NONE;
  private readonly opened = new Span();

  constructor(slabBytes = SLAB_BYTES) {
    this.slabBytes = slabBytes;
    this.filling = this.newSlab(slabBytes);
  }

  /** Total size of the slabs in use. */
  get heldBytes(): number {
    return this.slabs.reduce((sum, slab) => sum + (slab?.memory.length ?? 0), 0);
  }

  /** Allocates an uninitialized record and returns its id. Ids are reused. */
  allocate(length: number): number {
    const id = this.freeId === NONE ? ++this.lastId : this.freeId;
    if (id === this.freeId) this.freeId = this.placeOf(id, 0);
    else if (id >> PAGE_BITS === this.places.length) this.places.push(new Int32Array(2 << PAGE_BITS));
    this.append(this.slabFor(length), id, length);
    return id;
  }

  /** `id` must have been allocated at some time. */
  isInUse(id: number): boolean {
    return this.placeOf(id, 1) !== 0;
  }

  /**
   * The span object is valid until the next call of any method, and its bytes until the next call other than
   * `open`.
   */
  open(id: number): Span {
    const { memory } = this.slabOf(id);
    const at = this.placeOf(id, 1);
    return this.opened.moveInto(memory, at, memory.view.getInt32(at - 4, true));
  }

  /** Preserves the record's first `keptBytes`. */
  resize(id: number, length: number, keptBytes: number): void {
    if (this.open(id).length === length) return;
    // Do this first, because it may move the record.
    const target = this.slabFor(length);
    const source = this.slabOf(id);
    const at = this.placeOf(id, 1);
    this.opened.moveInto(source.memory, at, keptBytes).copyTo(target.memory, this.append(target, id, length));
    this.release(source, at);
  }

  free(id: number): void {
    this.release(this.slabOf(id), this.placeOf(id, 1));
    this.setPlace(id, this.freeId, 0);
    this.freeId = id;
  }

  private placeOf(id: number, half: 0 | 1): number {
    return (this.places[id >> PAGE_BITS] as Int32Array)[2 * (id & PAGE_MASK) + half] as number;
  }

  private setPlace(id: number, slab: number, at: number): void {
    const page = this.places[id >> PAGE_BITS] as Int32Array;
    page[2 * (id & PAGE_MASK)] = slab;
    page[2 * (id & PAGE_MASK) + 1] = at;
  }

  private slabOf(id: number): Slab {
    return this.slabs[this.placeOf(id, 0)] as Slab;
  }

  private slabFor(length: number): Slab {
    const bytes = HEAD_BYTES + length;
    if (2 * bytes > this.slabBytes) return this.newSlab(bytes);
    const last = this.filling;
    if (last.usedBytes + bytes <= this.slabBytes) return last;
    this.filling = this.newSlab(this.slabBytes);
    // Less than half a slab is moved, which leaves space for the record.
    this.emptyIfSparse(last);
    return this.filling;
  }

  private newSlab(bytes: number): Slab {
    const spare = bytes === this.slabBytes ? this.spare.pop() : undefined;
    const number = this.vacantSlabs.pop() ?? this.slabs.length;
    const slab = {
      number,
      memory: spare ?? new Span(Buffer.allocUnsafeSlow(bytes)),
      usedBytes: 0,
      liveBytes: 0,
    };
    this.slabs[number] = slab;
    return slab;
  }

  private append(slab: Slab, id: number, length: number): number {
    const at = slab.usedBytes + HEAD_BYTES;
    slab.memory.view.setInt32(at - HEAD_BYTES, id, true);
    slab.memory.view.setInt32(at - 4, length, true);
    slab.usedBytes = at + length;
    slab.liveBytes += HEAD_BYTES + length;
    this.setPlace(id, slab.number, at);
    return at;
  }

  private release(slab: Slab, at: number): void {
    slab.memory.view.setInt32(at - HEAD_BYTES, NONE, true);
    slab.liveBytes -= HEAD_BYTES + slab.memory.view.getInt32(at - 4, true);
    if (slab !== this.filling) this.emptyIfSparse(slab);
  }

  private emptyIfSparse({ number, memory, usedBytes, liveBytes }: Slab): void {
    if (2 * liveBytes >= memory.length) return;
    for (let at = HEAD_BYTES; at <= usedBytes; ) {
      const id = memory.view.getInt32(at - HEAD_BYTES, true);
      const length = memory.view.getInt32(at - 4, true);
      if (id !== NONE) {
        const target = this.slabFor(length);
        this.opened.moveInto(memory, at, length).copyTo(target.memory, this.append(target, id, length));
      }
      at += length + HEAD_BYTES;
    }
    this.slabs[number] = undefined;
    this.vacantSlabs.push(number);
    if (memory.length === this.slabBytes && this.spare.length < MAX_SPARE) this.spare.push(memory);
  }
}
