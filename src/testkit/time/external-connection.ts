import type { Connection, ConnectionHandler } from '../../env/net.ts';

/** What is done on behalf of one client whose clock is not the cluster's. */
export interface StandIn {
  /** Sees what the client sends, and gives what the server is to get of it now. */
  pass(bytes: Buffer): Buffer | undefined;
  /** Gives the sign of life that the client would have given. `toServer` puts bytes into its connection. */
  beat(toServer: (bytes: Buffer) => void): void;
  close?(): void;
}

/** A connection that has come through a real port. Its client counts as alive for as long as it is open. */
export class ExternalConnection implements Connection {
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly localHost: string;
  readonly localPort: number;
  private readonly socket: Connection;
  private readonly standIn: StandIn;
  private readonly present: Set<ExternalConnection>;
  private handler: ConnectionHandler | undefined;
  private isPaused = false;

  constructor(socket: Connection, standIn: StandIn, present: Set<ExternalConnection>) {
    this.socket = socket;
    this.standIn = standIn;
    this.present = present;
    this.remoteHost = socket.remoteHost;
    this.remotePort = socket.remotePort;
    this.localHost = socket.localHost;
    this.localPort = socket.localPort;
  }

  get pendingBytes(): number {
    return this.socket.pendingBytes;
  }

  beat(): void {
    this.standIn.beat((bytes) => {
      if (!this.isPaused) this.handler?.data(bytes);
    });
  }

  start(handler: ConnectionHandler): void {
    this.handler = handler;
    this.present.add(this);
    this.socket.start({
      data: (bytes) => {
        const passed = this.standIn.pass(bytes);
        if (passed !== undefined) handler.data(passed);
      },
      drain: () => handler.drain?.(),
      close: (error) => {
        this.leave();
        handler.close(error);
      },
    });
  }

  write(chunks: readonly Buffer[], waits?: boolean, isLast?: boolean): boolean {
    return this.socket.write(chunks, waits, isLast);
  }

  pause(): void {
    this.isPaused = true;
    this.socket.pause();
  }

  resume(): void {
    this.isPaused = false;
    this.socket.resume();
  }

  end(): void {
    this.leave();
    this.socket.end();
  }

  destroy(): void {
    this.leave();
    this.socket.destroy();
  }

  private leave(): void {
    if (this.present.delete(this)) this.standIn.close?.();
  }
}
