import { ByteWriter } from '../../base/byte-writer.ts';
import { frame } from '../../wire/kafka/frame.ts';
import { OpCode, SpecialXid } from '../../wire/zookeeper/op-codes.ts';
import { FrameCutter } from './frame-cutter.ts';
import type { StandIn } from './guest.ts';

/** Pings through the client's own connection, for another would move the session. Clients pass over the answers to pings. */
export class ZooKeeperStandIn implements StandIn {
  private readonly cutter = new FrameCutter();
  private hasGreeted = false;

  pass(bytes: Buffer): Buffer | undefined {
    return this.cutter.push(bytes, () => {
      this.hasGreeted = true;
    });
  }

  beat(toServer: (bytes: Buffer) => void): void {
    if (!this.hasGreeted || !this.cutter.isFramed) return;
    const writer = new ByteWriter();
    writer.int32(SpecialXid.ping);
    writer.int32(OpCode.ping);
    toServer(Buffer.concat(frame(writer.chunks())));
  }
}
