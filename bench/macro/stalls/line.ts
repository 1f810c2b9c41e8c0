import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { ByteReader } from '../../../src/base/byte-reader.ts';
import { ResponseHeader } from '../../../src/wire/kafka/headers.ts';
import { ProduceRequest, ProduceResponse } from '../../../src/wire/kafka/messages/00-produce.ts';
import type { CompressionName } from '../../../src/wire/kafka/records/batch.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { openFrames, requestFrame } from '../light/frames.ts';

const PRODUCE_VERSION = 8;

/** A connection to a broker whose responses arrive in order. Nothing is tried again: an error fails the trial. */
export class Line {
  private socket: Socket | undefined;
  private readonly askers: { resolve(answer: Buffer): void; reject(error: Error): void }[] = [];

  static async open(port: number): Promise<Line> {
    const line = new Line();
    line.socket = await openFrames({ host: '127.0.0.1', port }, (answer) =>
      line.askers.shift()?.resolve(answer),
    );
    line.socket.on('close', () => {
      for (const asker of line.askers.splice(0))
        asker.reject(new Error('the broker has closed a connection'));
    });
    return line;
  }

  ask(frame: Buffer): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      assert.ok(this.socket?.writable, 'the broker has closed a connection');
      this.askers.push({ resolve, reject });
      this.socket.write(frame);
    });
  }

  close(): void {
    this.socket?.destroy();
  }

  /** Sends a {@link produceFrame} so often. */
  async produce(frame: Buffer, times = 1): Promise<void> {
    for (let sent = 0; sent < times; sent++) {
      const reader = new ByteReader(await this.ask(frame));
      ResponseHeader.at(0).read(reader);
      const { responses } = ProduceResponse.at(PRODUCE_VERSION).read(reader);
      for (const { errorCode } of responses.flatMap((topic) => topic.partitionResponses))
        assert.equal(errorCode, 0, `a batch was rejected with error ${errorCode}`);
    }
  }
}

/** The same batch for each of the partitions. */
export function produceFrame(
  topic: string,
  partitions: readonly number[],
  records: Buffer,
  acks = -1,
): Buffer {
  const topicData = [{ name: topic, partitionData: partitions.map((index) => ({ index, records })) }];
  return requestFrame(ProduceRequest, PRODUCE_VERSION, 0, { acks, timeoutMs: 30_000, topicData });
}

/** A batch of one record of zeros. */
export function batchOf(valueBytes: number, compression: CompressionName = 'none'): Buffer {
  const record = { key: null, value: Buffer.alloc(valueBytes), headers: [], timestamp: Date.now() };
  return buildBatch([record], { compression });
}
