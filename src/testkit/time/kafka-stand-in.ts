import { ByteReader } from '../../base/byte-reader.ts';
import { ByteWriter } from '../../base/byte-writer.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import type { Clock } from '../../env/clock.ts';
import type { Connection } from '../../env/net.ts';
import { ApiKey } from '../../wire/kafka/apis.ts';
import { frame } from '../../wire/kafka/frame.ts';
import { RequestHeader, readRequestHeader } from '../../wire/kafka/headers.ts';
import { ProduceRequest } from '../../wire/kafka/messages/00-produce.ts';
import { HeartbeatRequest } from '../../wire/kafka/messages/12-heartbeat.ts';
import { SyncGroupRequest } from '../../wire/kafka/messages/14-sync-group.ts';
import { BatchField, batchesOf, type RecordBatch } from '../../wire/kafka/records/batch.ts';
import { hasVersion, type Infer } from '../../wire/kafka/schema/index.ts';
import { FrameCutter } from './frame-cutter.ts';
import type { StandIn } from './guest.ts';

/** The first version that knows static members. */
const HEARTBEAT_VERSION = 3;
/** A batch that was stamped within so long of the real present was stamped by a real clock. */
const PRESENT_MS = 60_000;
/** A cluster that is less ahead than this leaves timestamps alone. */
const LEAST_LEAD_MS = 1000;
/** Of one connection; the oldest gives way. */
const MOST_MEMBERS = 64;

export interface KafkaStandInParts {
  readonly realClock: Clock;
  readonly clock: Clock;
  /** A link to the broker. Behind the client's own requests, which may wait for long, a heartbeat would come too late. */
  connect(): Promise<Connection>;
}

/** Sends the heartbeats of the members that a connection has spoken for, and brings its records' timestamps to the cluster's time. */
export class KafkaStandIn implements StandIn {
  private readonly parts: KafkaStandInParts;
  private readonly cutter = new FrameCutter();
  /** The last generation of each. Once it has left or fallen behind, the broker refuses its heartbeats as it would the client's. */
  private readonly members = new Map<string, Infer<typeof HeartbeatRequest>>();
  private link: Promise<Connection | undefined> | undefined;

  constructor(parts: KafkaStandInParts) {
    this.parts = parts;
  }

  pass(bytes: Buffer): Buffer | undefined {
    return this.cutter.push(bytes, (request) => {
      try {
        this.see(new ByteReader(request));
      } catch (error) {
        // The broker gets it as it is, and says what is wrong.
        if (!(error instanceof MalformedError)) throw error;
      }
    });
  }

  beat(): void {
    if (this.members.size === 0) return;
    this.link ??= this.open();
    void this.link.then((link) => link?.write([...this.members.values()].flatMap(heartbeatOf)));
  }

  close(): void {
    this.members.clear();
    void this.link?.then((link) => link?.destroy());
  }

  private async open(): Promise<Connection | undefined> {
    const forget = (): undefined => {
      this.link = undefined;
    };
    // A broker that is stopping refuses, and has no members to keep.
    const link = await this.parts.connect().catch(forget);
    link?.start({ data: () => undefined, close: forget });
    return link;
  }

  private see(reader: ByteReader): void {
    const { header, api } = readRequestHeader(reader);
    const version = header.requestApiVersion;
    if (api === undefined || !hasVersion(api.request.versions, version)) return;
    if (api.request === ProduceRequest) this.restamp(reader, version);
    else if (api.request === HeartbeatRequest) this.remember(HeartbeatRequest.at(version).read(reader));
    else if (api.request === SyncGroupRequest) this.remember(SyncGroupRequest.at(version).read(reader));
  }

  private remember({
    groupId,
    generationId,
    memberId,
    groupInstanceId,
  }: Infer<typeof HeartbeatRequest>): void {
    this.members.set(`${groupId} ${memberId}`, { groupId, generationId, memberId, groupInstanceId });
    const [oldest = ''] = this.members.keys();
    if (this.members.size > MOST_MEMBERS) this.members.delete(oldest);
  }

  /** After a week's advance they would be a week old as they come, and retention would take them at once. */
  private restamp(reader: ByteReader, version: number): void {
    const realMs = this.parts.realClock.nowMs();
    const leadMs = this.parts.clock.nowMs() - realMs;
    if (leadMs < LEAST_LEAD_MS) return;
    const isPresent = (timestamp: number | bigint): boolean => {
      const offMs = Number(timestamp) - realMs;
      // Nearer to the cluster's present, it was stamped by `cluster.now()`.
      return Math.abs(offMs) <= PRESENT_MS && offMs < leadMs / 2;
    };
    for (const { partitionData } of ProduceRequest.at(version).read(reader).topicData) {
      for (const { records } of partitionData) {
        for (const batch of Buffer.isBuffer(records) ? batchesOf(records) : []) {
          const isStamped =
            batch.magic === 2 && isPresent(batch.baseTimestamp) && isPresent(batch.maxTimestamp);
          if (isStamped && batch.isValid()) shift(batch, leadMs);
        }
      }
    }
  }
}

/** The timestamps of records count from that of their batch, so that nothing needs unpacking. */
function shift(batch: RecordBatch, byMs: number): void {
  const { buffer, start } = batch;
  for (const at of [start + BatchField.baseTimestamp, start + BatchField.maxTimestamp])
    buffer.writeBigInt64BE(buffer.readBigInt64BE(at) + BigInt(byMs), at);
  batch.updateCrc();
}

function heartbeatOf(member: Infer<typeof HeartbeatRequest>): Buffer[] {
  const writer = new ByteWriter();
  RequestHeader.at(1).write(writer, {
    requestApiKey: ApiKey.Heartbeat,
    requestApiVersion: HEARTBEAT_VERSION,
    correlationId: 0,
    clientId: 'testkit-stand-in',
  });
  HeartbeatRequest.at(HEARTBEAT_VERSION).write(writer, member);
  return frame(writer.chunks());
}
