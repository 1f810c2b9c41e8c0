import type { Connection } from '../../../env/net.ts';

/**
 * Connections whose handshake or login is under way. When it is full the oldest one goes: who means it is through in a few
 * round trips, so that strangers who stall take bounded memory and keep nobody out.
 */
export class Lobby {
  private readonly capacity: number;
  /** Oldest first. */
  private readonly waiting = new Set<Connection>();

  constructor(capacity: number) {
    this.capacity = capacity;
  }

  get size(): number {
    return this.waiting.size;
  }

  /** What `opening` comes to, which has to reject when the socket is destroyed. */
  async hold(socket: Connection, opening: Promise<Connection>): Promise<Connection> {
    this.waiting.add(socket);
    const [oldest] = this.waiting;
    if (this.waiting.size > this.capacity && oldest !== undefined) {
      this.waiting.delete(oldest);
      oldest.destroy();
    }
    try {
      const opened = await opening;
      if (this.waiting.has(socket)) return opened;
      opened.destroy();
      throw new Error('it has waited too long among too many');
    } finally {
      this.waiting.delete(socket);
    }
  }

  clear(): void {
    for (const socket of this.waiting) socket.destroy();
    this.waiting.clear();
  }
}
