import type { KafkaError } from '../common/kafka-error.ts';
import { AcknowledgeCode, type AcknowledgeType } from './acknowledge-type.ts';
import type { Origin, SharePartition } from './share-partition.ts';

export interface AcknowledgementBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** One type for the whole range, or one per offset. */
  readonly acknowledgeTypes: number[];
}

/** A range of consecutive offsets with the same type. */
interface Run {
  first: number;
  last: number;
  code: number;
}

/** A run longer than this gets its own batch with a single type. Shorter runs are merged. */
const WORTH_A_BATCH = 10;

/** Pending acknowledgements for records of one partition that were acquired in one share session. */
export class Acknowledgements {
  readonly partition: SharePartition;
  /** The broker that the records came from, and the generation of the session with it. */
  readonly nodeId: number;
  readonly generation: number;
  /** The number of failed attempts. */
  attempts = 0;
  /** When it was last sent, on the monotonic clock. */
  sentAtMs = 0;
  /** Resolves to the error, or to undefined when the broker has applied the acknowledgements. */
  readonly settled: Promise<KafkaError | undefined>;
  private readonly codes = new Map<number, number>();
  private resolve: (error: KafkaError | undefined) => void = () => undefined;

  constructor({ partition, nodeId, generation }: Origin) {
    this.partition = partition;
    this.nodeId = nodeId;
    this.generation = generation;
    this.settled = new Promise((resolve) => {
      this.resolve = resolve;
    });
  }

  static of(origin: Origin, offsets: Iterable<number>, type: AcknowledgeType): Acknowledgements {
    const acknowledgements = new Acknowledgements(origin);
    for (const offset of offsets) acknowledgements.add(offset, type);
    return acknowledgements;
  }

  add(offset: number, type: AcknowledgeType | 'gap'): void {
    this.codes.set(offset, AcknowledgeCode[type]);
  }

  settle(error: KafkaError | undefined): void {
    this.resolve(error);
  }

  get isEmpty(): boolean {
    return this.codes.size === 0;
  }

  get hasRenewals(): boolean {
    for (const code of this.codes.values()) if (code === AcknowledgeCode.renew) return true;
    return false;
  }

  some(isMeant: (offset: number) => boolean): boolean {
    return [...this.codes.keys()].some(isMeant);
  }

  /** The acknowledged offsets in ascending order, without gaps, which matter only to the broker. */
  get offsets(): number[] {
    return this.ascending.filter((offset) => this.codes.get(offset) !== AcknowledgeCode.gap);
  }

  batches(): AcknowledgementBatch[] {
    const batches: { firstOffset: number; lastOffset: number; acknowledgeTypes: number[] }[] = [];
    let mixed = false;
    for (const { first, last, code } of this.runs()) {
      const count = last - first + 1;
      const before = batches.at(-1);
      const isLong = count > WORTH_A_BATCH;
      if (before !== undefined && mixed && !isLong && before.lastOffset === first - 1) {
        before.lastOffset = last;
        before.acknowledgeTypes.push(...new Array<number>(count).fill(code));
      } else {
        batches.push({
          firstOffset: first,
          lastOffset: last,
          acknowledgeTypes: new Array(isLong ? 1 : count).fill(code),
        });
        mixed = !isLong;
      }
    }
    for (const batch of batches) {
      const [only] = batch.acknowledgeTypes;
      if (batch.acknowledgeTypes.every((code) => code === only)) batch.acknowledgeTypes.length = 1;
    }
    return batches;
  }

  private get ascending(): number[] {
    return [...this.codes.keys()].sort((a, b) => a - b);
  }

  private runs(): Run[] {
    const runs: Run[] = [];
    for (const offset of this.ascending) {
      const code = this.codes.get(offset) ?? AcknowledgeCode.gap;
      const run = runs.at(-1);
      if (run !== undefined && run.last === offset - 1 && run.code === code) run.last = offset;
      else runs.push({ first: offset, last: offset, code });
    }
    return runs;
  }
}
