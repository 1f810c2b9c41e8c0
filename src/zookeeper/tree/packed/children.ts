import { type DataNode, withOwnData } from './data-node.ts';
import { HashIndex, keyedHash } from './hash-index.ts';
import { type Listing, Listings } from './listings.ts';
import { bodyOf, pack, packedBytes, unpack } from './packed-node.ts';
import { NONE, Slabs } from './slabs.ts';
import { Span } from './span.ts';

/**
 * Layout of a child record. The name is followed by the packed node, or by nothing if the node is stored as
 * an object.
 */
const At = { previous: 0, next: 4, family: 8, serial: 16, nameBytes: 24, name: 28 } as const;

const INDEXES = 256;
const LENGTH_BYTES = 4;
/** Smaller listings take less time to encode than to allocate. */
const MIN_CACHED_BYTES = 1024;
const NO_CHILDREN: Listing = { encoded: Buffer.alloc(LENGTH_BYTES), characters: 0 };
const scratch = new Span(Buffer.alloc(16 * 1024));

/** Storage for the children of all nodes of a tree. */
export class ChildStore {
  readonly records = new Slabs();
  readonly objects = new Map<number, DataNode>();
  readonly listings = new Listings();
  readonly hashKey: DataView;
  /**
   * Each family (the children of one node) and each child gets a serial number. Unlike record ids, these are
   * never reused.
   */
  lastSerial = 0;
  private readonly indexes: HashIndex[] = [];
  private families = 0;

  constructor(hashKey: Buffer) {
    this.hashKey = new Span(hashKey).view;
  }

  /**
   * Assigns indexes to families round-robin. Siblings tend to be used together, and a single index would not
   * fit in the CPU cache.
   */
  nextIndex(): HashIndex {
    const turn = this.families++ % INDEXES;
    this.indexes[turn] ??= new HashIndex();
    return this.indexes[turn];
  }
}

/** An iteration position among children that may change concurrently. */
export interface Cursor {
  /** The last child visited. */
  id: number;
  serial: number;
  /** Children added later are skipped, so that a deleted and recreated name is not visited twice. */
  readonly lastSerial: number;
}

/** The children of one node by name, in insertion order. Returned spans are valid until the next call. */
export class Children {
  readonly parent: DataNode;
  size = 0;
  private readonly store: ChildStore;
  private readonly family: number;
  private readonly index: HashIndex;
  private nameBytes = 0;
  private nameCharacters = 0;
  private first = NONE;
  private last = NONE;

  constructor(store: ChildStore, parent: DataNode) {
    this.store = store;
    this.parent = parent;
    this.index = store.nextIndex();
    this.family = ++store.lastSerial;
  }

  get(name: string): DataNode | undefined {
    const id = this.find(scratch.encode(name));
    return id === NONE ? undefined : this.nodeOf(id);
  }

  /** Returns false and changes nothing if the name exists. */
  add(name: string, node: DataNode): boolean {
    const body = bodyOf(node);
    if (body !== undefined) return this.addBody(scratch.encode(name), body, node.digest);
    if (this.append(scratch.encode(name), 0) === undefined) return false;
    this.store.objects.set(this.last, withOwnData(node));
    return true;
  }

  /** Like `add`, from snapshot bytes. */
  addBody(name: Span, body: Span, digest: number): boolean {
    const packed = this.append(name, packedBytes(body));
    if (packed !== undefined) pack(body, digest, packed);
    return packed !== undefined;
  }

  /** Returns false if no child has that name. */
  replace(name: string, node: DataNode): boolean {
    const id = this.find(scratch.encode(name));
    if (id !== NONE) this.write(id, node);
    return id !== NONE;
  }

  /** Like `get` and `replace`, with one lookup. `edit` must not change the tree. */
  change(name: string, edit: (node: DataNode) => void): DataNode | undefined {
    const id = this.find(scratch.encode(name));
    if (id === NONE) return undefined;
    const node = this.nodeOf(id);
    edit(node);
    this.write(id, node);
    return node;
  }

  private write(id: number, node: DataNode): void {
    const { records, objects } = this.store;
    const keptBytes = At.name + this.nameOf(id).length;
    const body = bodyOf(node);
    records.resize(id, keptBytes + (body === undefined ? 0 : packedBytes(body)), keptBytes);
    if (body === undefined) {
      objects.set(id, withOwnData(node));
    } else {
      objects.delete(id);
      pack(body, node.digest, this.packedOf(id));
    }
  }

  delete(name: string): boolean {
    const { records, objects } = this.store;
    const encoded = scratch.encode(name);
    const hash = this.hashOf(encoded);
    const id = this.find(encoded, hash);
    if (id === NONE) return false;
    const previous = this.link(id, At.previous);
    const next = this.link(id, At.next);
    if (previous === NONE) this.first = next;
    else this.setLink(previous, At.next, next);
    if (next === NONE) this.last = previous;
    else this.setLink(next, At.previous, previous);
    this.index.delete(hash, id);
    objects.delete(id);
    records.free(id);
    this.store.listings.forget(this.family);
    this.nameBytes -= encoded.length;
    this.nameCharacters -= encoded.characters();
    this.size--;
    return true;
  }

  names(): string[] {
    const names: string[] = [];
    for (let id = this.first; id !== NONE; id = this.link(id, At.next)) names.push(this.nameOf(id).decode());
    return names;
  }

  listing(): Listing {
    const bytes = LENGTH_BYTES * (1 + this.size) + this.nameBytes;
    if (bytes < MIN_CACHED_BYTES) return this.encodeNames(Buffer.allocUnsafe(bytes));
    const { listings } = this.store;
    const known = listings.get(this.family);
    if (known !== undefined) return known;
    const listing = this.encodeNames(Buffer.allocUnsafeSlow(bytes));
    listings.remember(this.family, listing);
    return listing;
  }

  private encodeNames(encoded: Buffer): Listing {
    const target = new Span(encoded);
    target.view.setInt32(0, this.size);
    let end = LENGTH_BYTES;
    for (let id = this.first; id !== NONE; id = this.link(id, At.next)) {
      const name = this.nameOf(id);
      target.view.setInt32(end, name.length);
      end = name.copyTo(target, end + LENGTH_BYTES);
    }
    return { encoded, characters: this.nameCharacters };
  }

  cursor(): Cursor {
    return { id: NONE, serial: 0, lastSerial: this.store.lastSerial };
  }

  /** Moves the cursor to the next child and returns its record id, or NONE at the end. */
  advance(cursor: Cursor): number {
    const isThere =
      cursor.id !== NONE &&
      this.store.records.isInUse(cursor.id) &&
      this.serialOf(cursor.id) === cursor.serial;
    for (
      let id = isThere ? this.link(cursor.id, At.next) : this.first;
      id !== NONE;
      id = this.link(id, At.next)
    ) {
      const serial = this.serialOf(id);
      if (serial > cursor.lastSerial) break;
      if (serial <= cursor.serial) continue;
      cursor.id = id;
      cursor.serial = serial;
      return id;
    }
    return NONE;
  }

  nameOf(id: number): Span {
    const record = this.store.records.open(id);
    return record.move(record.at + At.name, record.view.getInt32(record.at + At.nameBytes, true));
  }

  /** Empty for a node that is stored as an object. */
  packedOf(id: number): Span {
    const record = this.store.records.open(id);
    const before = At.name + record.view.getInt32(record.at + At.nameBytes, true);
    return record.move(record.at + before, record.length - before);
  }

  nodeOf(id: number): DataNode {
    const packed = this.packedOf(id);
    return packed.length > 0 ? unpack(packed) : (this.store.objects.get(id) as DataNode);
  }

  private hashOf(name: Span): number {
    return keyedHash(this.store.hashKey, this.family, name);
  }

  private find(name: Span, hash = this.hashOf(name)): number {
    const { index } = this;
    const { records } = this.store;
    for (let id = index.find(hash); id !== NONE; id = index.find(hash, id)) {
      const record = records.open(id);
      const { view, at } = record;
      if (view.getFloat64(at + At.family, true) !== this.family) continue;
      if (view.getInt32(at + At.nameBytes, true) === name.length && name.isAt(record, at + At.name))
        return id;
    }
    return NONE;
  }

  /** Returns the space for the packed node, or undefined if the name exists. */
  private append(name: Span, capacityBytes: number): Span | undefined {
    const { store, last } = this;
    const hash = this.hashOf(name);
    if (this.find(name, hash) !== NONE) return undefined;
    const id = store.records.allocate(At.name + name.length + capacityBytes);
    this.index.add(hash, id);
    if (last === NONE) this.first = id;
    else this.setLink(last, At.next, id);
    this.last = id;
    store.listings.forget(this.family);
    this.nameBytes += name.length;
    this.nameCharacters += name.characters();
    this.size++;
    const record = store.records.open(id);
    const { view, at } = record;
    view.setInt32(at + At.previous, last, true);
    view.setInt32(at + At.next, NONE, true);
    view.setFloat64(at + At.family, this.family, true);
    view.setFloat64(at + At.serial, ++store.lastSerial, true);
    view.setInt32(at + At.nameBytes, name.length, true);
    return record.move(name.copyTo(record, at + At.name), capacityBytes);
  }

  private serialOf(id: number): number {
    const { view, at } = this.store.records.open(id);
    return view.getFloat64(at + At.serial, true);
  }

  private link(id: number, field: number): number {
    const { view, at } = this.store.records.open(id);
    return view.getInt32(at + field, true);
  }

  private setLink(id: number, field: number, to: number): void {
    const { view, at } = this.store.records.open(id);
    view.setInt32(at + field, to, true);
  }
}

export function listingOf({ below }: DataNode): Listing {
  return below instanceof Children ? below.listing() : NO_CHILDREN;
}
