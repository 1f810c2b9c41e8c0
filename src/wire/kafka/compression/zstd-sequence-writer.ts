import { type CodeKind, LITERAL_LENGTHS, MATCH_LENGTHS, OFFSETS } from './zstd-sequences.ts';

export interface Sequence {
  readonly literalLength: number;
  readonly offsetValue: number;
  readonly matchLength: number;
}

/** Upper bound for the three states and three values of a sequence. */
const MAX_SEQUENCE_BYTES = 10;

/**
 * Encodes a block's sequences section, from the modes byte on, with the predefined tables. It is read
 * backward, so it is written in reverse.
 */
export function writeSequences(sequences: readonly Sequence[]): Buffer {
  const out = new Bits((sequences.length + 1) * MAX_SEQUENCE_BYTES);
  out.write(0, 8);
  const literals = new CodeWriter(LITERAL_LENGTHS, out);
  const matches = new CodeWriter(MATCH_LENGTHS, out);
  const offsets = new CodeWriter(OFFSETS, out);
  for (const { literalLength, offsetValue, matchLength } of sequences.toReversed()) {
    offsets.stepBackTo(offsetValue);
    matches.stepBackTo(matchLength);
    literals.stepBackTo(literalLength);
    literals.writeRest(literalLength);
    matches.writeRest(matchLength);
    offsets.writeRest(offsetValue);
  }
  for (const codes of [matches, offsets, literals]) codes.writeState();
  return out.end();
}

class Bits {
  private readonly bytes: Buffer;
  private count = 0;

  constructor(maxBytes: number) {
    this.bytes = Buffer.alloc(maxBytes);
  }

  /** Up to 25 bits. */
  write(value: number, bits: number): void {
    const at = this.count >> 3;
    this.bytes.writeInt32LE((this.bytes[at] ?? 0) | (value << (this.count & 7)), at);
    this.count += bits;
  }

  end(): Buffer {
    this.write(1, 1);
    return this.bytes.subarray(0, (this.count + 7) >> 3);
  }
}

class CodeWriter {
  private readonly kind: CodeKind;
  private readonly out: Bits;
  /** Indexed by code and next state: the state of that code from which a decoder reaches the next state. */
  private readonly before: Uint8Array;
  private code = 0;
  private state: number | undefined;

  constructor(kind: CodeKind, out: Bits) {
    const { log, symbols, bases, bits } = kind.usual;
    this.kind = kind;
    this.out = out;
    this.before = new Uint8Array(kind.bases.length << log);
    for (const [state, code] of symbols.entries()) {
      const from = (code << log) + (bases[state] ?? 0);
      this.before.fill(state, from, from + (1 << (bits[state] ?? 0)));
    }
  }

  stepBackTo(value: number): void {
    const { bases, usual } = this.kind;
    const next = this.state;
    this.code = 0;
    while ((bases[this.code + 1] ?? Number.POSITIVE_INFINITY) <= value) this.code++;
    const state = this.before[(this.code << usual.log) + (next ?? 0)] ?? 0;
    if (next !== undefined) this.out.write(next - (usual.bases[state] ?? 0), usual.bits[state] ?? 0);
    this.state = state;
  }

  /** Writes the value's extra bits. */
  writeRest(value: number): void {
    const { bases, bits } = this.kind;
    this.out.write(value - (bases[this.code] ?? 0), bits[this.code] ?? 0);
  }

  writeState(): void {
    this.out.write(this.state ?? 0, this.kind.usual.log);
  }
}
