const MAX_BYTES = 8 * 1024 * 1024;

/** The names of a node's children, as a response contains them. */
export interface Listing {
  /** A jute vector of strings. Never changed, because responses that are not sent yet refer to it. */
  readonly encoded: Buffer;
  /** The total length of the names, which the read metrics count. */
  readonly characters: number;
}

/**
 * Caches listings by parent node until its children change, because every watcher lists them after a change.
 * The whole cache is cleared when it reaches its size limit.
 */
export class Listings {
  private readonly byFamily = new Map<number, Listing>();
  private bytes = 0;

  get(family: number): Listing | undefined {
    return this.byFamily.get(family);
  }

  remember(family: number, listing: Listing): void {
    const { length } = listing.encoded;
    if (length > MAX_BYTES) return;
    if (this.bytes + length > MAX_BYTES) {
      this.byFamily.clear();
      this.bytes = 0;
    }
    this.bytes += length;
    this.byFamily.set(family, listing);
  }

  forget(family: number): void {
    const listing = this.byFamily.get(family);
    if (listing === undefined) return;
    this.bytes -= listing.encoded.length;
    this.byFamily.delete(family);
  }
}
