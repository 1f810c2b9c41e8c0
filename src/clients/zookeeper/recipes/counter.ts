import { createIfAbsent, inContainer, isRetriable, parentOf, randomId, withRetries } from '../core/retry.ts';
import { RetryBackoff } from '../core/retry-backoff.ts';
import type { ZooKeeperClient } from '../core/zookeeper-client.ts';
import { isZooKeeperError, ZooKeeperError } from '../core/zookeeper-error.ts';
import { isNoted } from './change-note.ts';
import { RecipeError } from './recipe-error.ts';

const INTEGER = /^-?\d+$/;
/** A change gives up after both limits, so that neither a short burst of other changes nor an outage ends it. */
const MAX_CONFLICTS = 100;
const MAX_CONFLICT_MS = 60_000;

/**
 * A shared integer counter. Each change that resolves is applied exactly once: the same transaction records
 * the change's id in an ephemeral node, which is checked if the response is lost.
 */
export class Counter {
  private readonly client: ZooKeeperClient;
  private readonly path: string;
  private readonly notePath: string;
  /** Changes through one instance are serialized, because its node records only one id. */
  private lastChange: Promise<unknown> = Promise.resolve();

  constructor(client: ZooKeeperClient, path: string) {
    this.client = client;
    this.path = path;
    this.notePath = `${path}/_c_${randomId(client)}`;
  }

  /** The current value, which may be slightly stale; 0 before the first change. */
  async get(): Promise<number> {
    return (await this.read()).value;
  }

  /**
   * Adds `delta` and resolves to the new value. After SESSIONEXPIRED, the change may or may not have been
   * applied. Rejects with FOREIGN_DATA if the node holds no safe integer, BADARGUMENTS if the sum is not one, and
   * BADVERSION if other clients' changes come first for a minute.
   */
  add(delta: number): Promise<number> {
    const change = this.lastChange.then(() => this.addOnce(delta));
    this.lastChange = change.catch(() => undefined);
    return change;
  }

  private async addOnce(delta: number): Promise<number> {
    const { client, path } = this;
    const id = Buffer.from(randomId(client));
    const backoff = new RetryBackoff(client);
    const deadlineMs = client.env.clock.monotonicMs() + MAX_CONFLICT_MS;
    for (let conflicts = 0; ; ) {
      const { value, version } = await this.read();
      const sum = value + delta;
      if (!Number.isSafeInteger(sum)) {
        throw new ZooKeeperError('BADARGUMENTS', path, { text: `${value} + ${delta} is not a safe integer` });
      }
      const data = Buffer.from(String(sum));
      try {
        await client.multi([
          { op: 'setData', path, data, version },
          { op: 'setData', path: this.notePath, data: id },
        ]);
        return sum;
      } catch (error) {
        if (isZooKeeperError(error, 'NONODE')) await this.prepare();
        else if (isRetriable(error)) {
          if (await isNoted(client, this.notePath, id)) return sum;
          await backoff.wait(error);
        } else if (!isZooKeeperError(error, 'BADVERSION')) throw error;
        else if (++conflicts >= MAX_CONFLICTS && client.env.clock.monotonicMs() >= deadlineMs) {
          const text = `nothing was added, because other clients changed the counter first ${conflicts} times: add larger amounts less often`;
          throw new ZooKeeperError('BADVERSION', path, { text });
        }
      }
    }
  }

  private async prepare(): Promise<void> {
    const { client, path } = this;
    await inContainer(client, parentOf(path), () => createIfAbsent(client, path, 'persistent'));
    await createIfAbsent(client, this.notePath, 'ephemeral');
  }

  private async read(): Promise<{ value: number; version: number }> {
    const { client, path } = this;
    try {
      const { data, stat } = await withRetries(client, () => client.getData(path));
      const text = data?.toString() ?? '';
      if (text === '') return { value: 0, version: stat.version };
      if (INTEGER.test(text) && Number.isSafeInteger(Number(text)))
        return { value: Number(text), version: stat.version };
    } catch (error) {
      if (isZooKeeperError(error, 'NONODE')) return { value: 0, version: 0 };
      throw error;
    }
    throw new RecipeError('FOREIGN_DATA', path, 'its data is not an integer below 2^53');
  }
}
