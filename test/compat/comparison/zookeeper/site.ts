import { pause } from '../../../../src/base/pause.ts';
import { OpCode } from '../../../../src/wire/zookeeper/op-codes.ts';
import { RawZkClient } from '../../../support/zookeeper/raw-zk-client.ts';
import { create } from '../../../support/zookeeper/zk-simulation.ts';
import { FAILED_SHUTDOWN, type Hosts, IDS } from './hosts.ts';

const TIMEOUT_MS = 12_000;
const POLL_MS = 250;

/** The servers, as their operator and their clients use them. */
export class Site {
  /** The paths of the znodes that were created. */
  readonly acknowledged: string[] = [];
  readonly refused: string[] = [];
  readonly warnings: string[] = [];
  hasFailedShutdown = false;
  private readonly hosts: Hosts;

  constructor(hosts: Hosts) {
    this.hosts = hosts;
  }

  async start(order: readonly number[], areMembers: boolean): Promise<void> {
    for (const [position, id] of order.entries()) {
      await this.hosts.start(id, areMembers);
      const running = order.slice(0, position + 1).filter(this.hosts.isRunning);
      if (!areMembers || running.length > 1)
        await Promise.all(running.map((each) => this.waitUntilServing(each)));
    }
  }

  /** Ignores the warnings of the shutdown, in which members lose each other. */
  async stop(): Promise<void> {
    this.warnings.push(...this.hosts.takeWarnings());
    await Promise.all(IDS.map(this.hosts.stop));
    if (this.hosts.takeWarnings().includes(FAILED_SHUTDOWN)) this.hasFailedShutdown = true;
    await this.wait(POLL_MS);
  }

  async create(id: number, name: string): Promise<void> {
    const path = `/${name}-on-${id}`;
    const reply = await this.inSession(id, (client) => client.call(OpCode.create, create(path)));
    (reply?.header.err === 0 ? this.acknowledged : this.refused).push(path);
    // The slowest member logs the transactions too.
    await this.wait(POLL_MS);
  }

  /** The paths of the root's children. Undefined if the server does not serve clients. */
  list(id: number): Promise<string[] | undefined> {
    return this.inSession(id, async (client) => {
      await client.call(OpCode.sync, { path: '/' });
      const { record } = await client.call(OpCode.getChildren, { path: '/', watch: false });
      return (record as { children: string[] }).children.map((name) => `/${name}`).sort();
    });
  }

  wait(ms: number): Promise<void> {
    return pause(this.hosts.client.timers, ms);
  }

  /** Opens no session, because that would be a transaction. */
  private async waitUntilServing(id: number): Promise<void> {
    const { clock } = this.hosts.client;
    const deadlineMs = clock.monotonicMs() + TIMEOUT_MS;
    while (this.hosts.isRunning(id) && clock.monotonicMs() < deadlineMs) {
      const status = await this.connected(id, async (client) => {
        client.write(Buffer.from('srvr'));
        await client.closed();
        return client.received;
      });
      if (status?.includes('Mode: ')) return;
      await this.wait(POLL_MS);
    }
  }

  private inSession<T>(id: number, use: (client: RawZkClient) => Promise<T>): Promise<T | undefined> {
    return this.connected(id, async (client) => {
      await client.connect();
      const result = await use(client);
      client.request(OpCode.closeSession);
      await client.next();
      return result;
    });
  }

  /** Undefined if the server refuses or closes the connection, or does not answer. */
  private async connected<T>(id: number, use: (client: RawZkClient) => Promise<T>): Promise<T | undefined> {
    const { net, timers } = this.hosts.client;
    const { host, port } = this.hosts.address(id);
    const client = await RawZkClient.open(net, port, host).catch(() => undefined);
    if (client === undefined) return undefined;
    const timeout = timers.after(TIMEOUT_MS, () => client.destroy());
    try {
      return await use(client);
    } catch (error) {
      if (client.isClosed) return undefined;
      throw error;
    } finally {
      timeout.cancel();
      client.destroy();
    }
  }
}
