import { hex } from '../../base/hex.ts';
import { byText } from '../../base/text.ts';
import { brokerPath } from '../../clients/kafka/zookeeper-based/znodes.ts';
import type { LabFiredWatch, LabSession } from '../../console/api/lab-picture.ts';
import type { Nodes } from '../../testkit/common/nodes.ts';
import { EventType } from '../../wire/zookeeper/op-codes.ts';
import { pathStart } from './omissions.ts';
import type { Sources } from './partitions.ts';

const MAX_SESSIONS = 16;
const MAX_FIRED_WATCHES = 4;
const EVENT_NAMES = new Map(Object.entries(EventType).map(([name, type]) => [type, name.replace(/^n/, 'N')]));

/** Reads ZooKeeper's sessions, names them, and remembers their last watch events. */
export class Sessions {
  private readonly nodes: Nodes;
  private readonly processAt: (port: number) => string | undefined;
  private readonly names = new Map<bigint, string>();
  private readonly brokers = new Map<bigint, number>();
  private readonly failures = new Map<bigint, string | null>();
  private fired: readonly (Omit<LabFiredWatch, 'session'> & { readonly sessionId: bigint })[] = [];
  /** Those of the last leader, because sessions outlast an election. */
  private timeouts: ReadonlyMap<bigint, number> = new Map();

  constructor(nodes: Nodes, processAt: Sessions['processAt']) {
    this.processAt = processAt;
    this.nodes = nodes;
  }

  setName(sessionId: bigint, name: string): void {
    this.names.set(sessionId, name);
  }

  setFailure(sessionId: bigint, failure: string | null): void {
    this.failures.set(sessionId, failure);
  }

  readonly nameOf = (sessionId: bigint): string => {
    const broker = this.brokers.get(sessionId);
    return this.names.get(sessionId) ?? (broker === undefined ? hex(sessionId) : `Broker ${broker}`);
  };

  /** Call when a server begins to serve. */
  listenTo(server: number): void {
    this.nodes.zookeeper(server)?.inspection.onWatchFired(({ type, path }, sessionId) => {
      const number = (this.fired.at(-1)?.number ?? 0) + 1;
      const watch = { number, type: EVENT_NAMES.get(type) ?? `${type}`, path: pathStart(path), sessionId };
      this.fired = [...this.fired, watch].slice(-MAX_FIRED_WATCHES);
    });
  }

  firedWatches(): LabFiredWatch[] {
    return this.fired.map(({ sessionId, ...watch }) => ({ ...watch, session: this.nameOf(sessionId) }));
  }

  /** Also finds the sessions of the brokers, for `nameOf`. */
  read({ nodes, tree, omissions }: Sources, leaderId: number | undefined): LabSession[] {
    const { brokerIds } = nodes.blueprint.layout;
    for (const id of brokerIds) {
      const sessionId = tree.get(brokerPath(id))?.stat.ephemeralOwner;
      if (sessionId !== undefined) this.brokers.set(sessionId, id);
    }
    const leader = leaderId === undefined ? undefined : nodes.zookeeper(leaderId);
    this.timeouts = leader?.sessionTimeouts ?? this.timeouts;
    return omissions
      .first(MAX_SESSIONS, [...this.timeouts])
      .map(([sessionId, timeoutMs]) => {
        const server = this.findClient(sessionId);
        return {
          id: hex(sessionId),
          name: this.nameOf(sessionId),
          broker: this.brokers.get(sessionId) ?? null,
          server,
          failure: this.failures.get(sessionId) ?? null,
          timeoutMs,
          remainingMs: leader?.inspection.msToExpiry(sessionId) ?? null,
        };
      })
      .sort((a, b) => Number(a.name === a.id) - Number(b.name === b.id) || byText(a.name, b.name));
  }

  /** Names the session after its process, and returns the server that it is connected to. */
  private findClient(sessionId: bigint): number | null {
    for (const id of this.nodes.blueprint.layout.zookeeperIds) {
      const port = this.nodes.zookeeper(id)?.inspection.clientPortOf(sessionId);
      if (port === undefined) continue;
      const name = this.processAt(port);
      if (name !== undefined) this.names.set(sessionId, name);
      return id;
    }
    return null;
  }
}
