/** Maximum number of read positions remembered per segment. */
const MAX_ENDS = 16;

interface ReadEnd {
  /** The offset that the next read will request, and its file position. */
  readonly offset: number;
  readonly position: number;
}

/**
 * Remembers where recent reads of a segment ended, so that sequential readers need no index lookup or scan.
 */
export class ReadEnds {
  private ends: ReadEnd[] = [];

  positionOf(offset: number): number | undefined {
    return this.ends.find((end) => end.offset === offset)?.position;
  }

  /** Records the end of a read that started at `startOffset`, replacing that reader's previous entry. */
  moved(startOffset: number, end: ReadEnd): void {
    const { ends } = this;
    let kept = 0;
    for (const other of ends) {
      if (other.offset !== startOffset && other.offset !== end.offset) ends[kept++] = other;
    }
    ends[kept] = end;
    ends.length = kept + 1;
    if (ends.length > MAX_ENDS) ends.shift();
  }

  /** Called on truncation, which invalidates the positions. */
  clear(): void {
    this.ends = [];
  }
}
