import { ByteWriter } from '../../base/byte-writer.ts';
import { frame } from '../../wire/kafka/frame.ts';
import { OpCode, SpecialXid } from '../../wire/zookeeper/op-codes.ts';
import type { StandIn } from './external-connection.ts';
import { FrameSplitter } from './frame-splitter.ts';

/**
 * Sends pings on the client's own connection, because a second connection would move the session. Clients
 * ignore ping responses.
 */
export class ZooKeeperStandIn implements StandIn {
  private readonly splitter = new FrameSplitter();
  private hasGreeted = false;

  pass(bytes: Buffer): Buffer | undefined {
    return this.splitter.push(bytes, () => {
      this.hasGreeted = true;
    });
  }

  beat(toServer: (bytes: Buffer) => void): void {
    if (!this.hasGreeted || !this.splitter.isFramed) return;
    const writer = new ByteWriter();
    writer.int32(SpecialXid.ping);
    writer.int32(OpCode.ping);
    toServer(Buffer.concat(frame(writer.chunks())));
  }
}
