import type { RecordMetadata } from '../../clients/kafka/producer/state/prepared-record.ts';
import type { TaskInput } from './local-task.ts';

/** The records that were passed to the producer together. */
interface Send {
  /** The topic's `time` after the first of them. */
  readonly time: number;
  /** The lowest timestamp among them that was below the topic's `time`, or Infinity. */
  lowestUnordered: number;
  /** By partition, the offset after the last of them. Undefined until they are acknowledged. */
  ends: number[] | undefined;
}

/** The records that this instance has written to a repartition topic, and that its tasks have not received yet. */
export class InFlight {
  /** The highest timestamp written. It never falls, so unordered records do not wait for later writes. */
  time = -1;
  private readonly topic: string;
  private readonly sends: Send[] = [];
  private collecting: Send | undefined;

  constructor(topic: string) {
    this.topic = topic;
  }

  add(timestamp: number): void {
    this.time = Math.max(this.time, timestamp);
    if (this.collecting === undefined) {
      this.collecting = { time: this.time, lowestUnordered: Infinity, ends: undefined };
      this.sends.push(this.collecting);
    }
    if (timestamp < this.time)
      this.collecting.lowestUnordered = Math.min(this.collecting.lowestUnordered, timestamp);
  }

  /** The added records go to the producer. Returns the function that takes their acknowledgements. */
  sending(): (written: readonly RecordMetadata[]) => void {
    const send = this.collecting;
    this.collecting = undefined;
    return (written) => {
      if (send === undefined) return;
      send.ends = [];
      for (const { topic, partition, offset } of written)
        if (topic === this.topic) send.ends[partition] = Math.max(send.ends[partition] ?? 0, offset + 1);
    };
  }

  /** The time of the first records that the input may still receive, or Infinity. */
  timeFor(input: TaskInput): number {
    return this.sends.find((send) => !isReceived(send, input))?.time ?? Infinity;
  }

  /** The lowest timestamp that the input may still receive after a higher one, or Infinity. */
  lowestUnorderedFor(input: TaskInput): number {
    let lowest = Infinity;
    for (const send of this.sends)
      if (send.lowestUnordered < lowest && !isReceived(send, input)) lowest = send.lowestUnordered;
    return lowest;
  }

  forgetReceived(inputs: readonly TaskInput[]): void {
    const first = this.sends.findIndex((send) => inputs.some((input) => !isReceived(send, input)));
    this.sends.splice(0, first < 0 ? this.sends.length : first);
    if (this.sends.length === 0) this.collecting = undefined;
  }
}

function isReceived({ ends }: Send, { partition, received }: TaskInput): boolean {
  return ends !== undefined && received >= (ends[partition.partition] ?? -1);
}
