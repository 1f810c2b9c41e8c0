import type { Env } from '../../../env/env.ts';
import type { Connection } from '../../../env/net.ts';
import { type Guest, Lobby } from '../../../security/pre-auth/lobby.ts';

/** Makes a connection ready for use, and rejects when it is destroyed. `turn` is for `TlsContext.accept`. */
export type Opening = (socket: Connection, turn: () => Promise<void>) => Promise<Connection>;

/** The connections of one port whose handshake or login is under way, within the bounds of a {@link Lobby}. */
export class PortLobby {
  private readonly lobby: Lobby;

  constructor(env: Pick<Env, 'clock' | 'timers'>, capacity: number) {
    this.lobby = new Lobby(env, capacity, 'too many wait');
  }

  get size(): number {
    return this.lobby.size;
  }

  /** What `open` comes to. */
  async hold(socket: Connection, open: Opening): Promise<Connection> {
    const { lobby } = this;
    let dismissal: string | undefined;
    const guest: Guest = {
      host: socket.remoteHost,
      makeWay(reason) {
        dismissal = reason;
        socket.destroy();
        lobby.leave(guest);
      },
    };
    lobby.enter(guest);
    try {
      const opened = await open(socket, () => lobby.turnForHandshake(guest));
      if (dismissal !== undefined) {
        opened.destroy();
        throw new Error(dismissal);
      }
      // Where a port serves both, one byte makes a plain connection: that pays for no handshake.
      if (opened.tls !== undefined) lobby.loggedIn(guest);
      return opened;
    } finally {
      lobby.leave(guest);
    }
  }

  clear(): void {
    this.lobby.clear('the port is closed');
  }
}
