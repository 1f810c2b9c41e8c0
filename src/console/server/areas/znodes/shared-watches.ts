import { getOrPut } from '../../../../base/get-or-put.ts';
import type { ZooKeeperClient } from '../../../../clients/zookeeper/core/zookeeper-client.ts';
import { endsSession } from '../../../../clients/zookeeper/core/zookeeper-error.ts';

type Listener = (path: string) => void;

interface Watched {
  readonly listeners: Set<Listener>;
  isSet: boolean;
  /** The last step that was asked for. */
  turn: Promise<void>;
}

/**
 * One persistent watch for a path, however many pages look at it. A server keeps one for a session, so setting and
 * removing take turns: else a page that leaves would take the watch of one that is just coming.
 */
export class SharedWatches {
  private readonly client: ZooKeeperClient;
  private readonly watched = new Map<string, Watched>();
  private readonly fired = ({ path }: { path: string }): void => {
    for (const listener of this.watched.get(path)?.listeners ?? []) listener(path);
  };

  constructor(client: ZooKeeperClient) {
    this.client = client;
  }

  /** Resolves when the server has the watch. To be removed also when it rejects. */
  add(path: string, listener: Listener): Promise<void> {
    const entry = getOrPut(this.watched, path, () => ({
      listeners: new Set<Listener>(),
      isSet: false,
      turn: Promise.resolve(),
    }));
    entry.listeners.add(listener);
    return this.settle(path, entry);
  }

  remove(path: string, listener: Listener): void {
    const entry = this.watched.get(path);
    if (!entry?.listeners.delete(listener)) return;
    this.settle(path, entry).catch((error: unknown) => {
      if (!endsSession(error))
        this.client.env.log.debug('a watch stays for now', { path, error: String(error) });
    });
  }

  private settle(path: string, entry: Watched): Promise<void> {
    const step = async (): Promise<void> => {
      const isWanted = entry.listeners.size > 0;
      if (isWanted && !entry.isSet) {
        await this.client.addWatch(path, 'persistent', this.fired);
        entry.isSet = true;
      } else if (!isWanted && entry.isSet) {
        entry.isSet = false;
        await this.client.removeWatches(path, 'any', this.fired, { local: true });
      }
    };
    const turn: Promise<void> = entry.turn.then(step, step).finally(() => {
      if (entry.turn === turn && entry.listeners.size === 0) this.watched.delete(path);
    });
    entry.turn = turn;
    return turn;
  }
}
