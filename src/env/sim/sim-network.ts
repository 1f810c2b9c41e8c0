import type { Connection, Listener } from '../net.ts';
import type { EventLabel, EventQueue } from './event-queue.ts';
import type { SimMachine } from './sim-machine.ts';
import type { SimProcess } from './sim-process.ts';
import type { SimRandom } from './sim-random.ts';

/** How a network path behaves, in one direction. */
export interface LinkConditions {
  /** Range of the random one-way delay of each packet. Order is preserved within a connection. */
  minDelayMs: number;
  maxDelayMs: number;
  /** Probability that a packet resets its connection at both ends. TCP never loses bytes silently. */
  resetProbability: number;
  /** Probability that the bytes of one turn arrive in several fragments. */
  fragmentProbability: number;
  /** While set, nothing is delivered. Sent packets wait until the path is unblocked. */
  blocked: boolean;
}

/** TCP behavior of all hosts. Tests can change it at any time. */
export interface TcpConditions {
  /** A connection fails with ETIMEDOUT if its bytes wait on a blocked path for this long. */
  retransmitTimeoutMs: number;
  /**
   * Maximum retransmission backoff. After a path is unblocked, held bytes are delayed by up to the time it
   * was blocked, capped at this value, so new connections can overtake them. 0 resends immediately.
   */
  maxBackOffMs: number;
  /** Combined socket buffer size of both ends. Further bytes wait at the sender. */
  windowBytes: number;
  /** `write` returns false when more than this is pending. */
  fullBytes: number;
  /** If set, a machine that loses power sends no resets. Its peers find out when it restarts, or never. */
  silentPowerLoss: boolean;
}

/** How the name server responds. */
export interface DnsConditions {
  readonly delayMs: number;
  readonly errorCode?: 'EAI_AGAIN' | 'ENOTFOUND';
}

const LOOPBACK: LinkConditions = {
  minDelayMs: 0.01,
  maxDelayMs: 0.05,
  resetProbability: 0,
  fragmentProbability: 0.05,
  blocked: false,
};

/** A unit that is delivered in order from one end of a connection to the other. */
export type Packet =
  | { kind: 'open' }
  | { kind: 'data'; bytes: Buffer }
  | { kind: 'end' }
  | { kind: 'reset'; code: string };

/** One end of a connection, as the network sees it. */
export interface NetworkEnd {
  readonly process: SimProcess;
  readonly label: string;
  /** The host of the other end. */
  readonly remoteName: string;
  /** A packet came in from the other end. */
  receive(packet: Packet): void;
  /** Breaks this end with an error. */
  fail(code: string): void;
  /** Resets both ends and drops the packets in flight. */
  cut(): void;
  /** The process has ended, so its OS closes the connection. */
  abandon(code: string | undefined): void;
  /** The machine has lost power, and the peer is not notified. */
  vanish(): void;
}

/** A socket in listening state. */
export interface SimListener extends Listener {
  readonly process: SimProcess;
  /** Called with the server's end of every new connection. */
  accept(connection: Connection): void;
}

/** One direction of a connection. */
export interface Pipe {
  from: NetworkEnd;
  to: NetworkEnd;
  /** No packet may arrive before the ones sent earlier. */
  lastArrivalMs: number;
  /** Packets in flight, in send order. The first one always arrives next. */
  underway: Packet[];
  /** Number of those packets that are held by a blocked path. */
  parked: number;
  parkedSinceMs: number;
  /** The path is open again, but the sender has not retransmitted yet. */
  isBackingOff: boolean;
}

export interface NetworkDependencies {
  random: SimRandom;
  nowMs(): number;
  schedule(delayMs: number, label: EventLabel, action: () => void): ReturnType<EventQueue['push']>;
  /** Mixes a packet into the run's trace digest. */
  mark(value: number): void;
}

/**
 * The simulated network. Every ordered pair of hosts has its own conditions, so a partition can be one-way.
 */
export class SimNetwork {
  /** Default conditions for paths between hosts. */
  readonly conditions: LinkConditions = {
    minDelayMs: 0.1,
    maxDelayMs: 1,
    resetProbability: 0,
    fragmentProbability: 0.05,
    blocked: false,
  };
  readonly tcp: TcpConditions = {
    retransmitTimeoutMs: 15_000,
    maxBackOffMs: 0,
    windowBytes: 256 * 1024,
    fullBytes: 256 * 1024,
    silentPowerLoss: false,
  };
  /** Applies to connecting and listening. Without it, a name needs no lookup. */
  dns: DnsConditions | undefined;
  readonly hosts: Map<string, SimMachine> = new Map();
  private readonly listeners = new Set<SimListener>();
  /** The last ephemeral port that each host assigned. */
  private readonly lastPorts = new Map<SimMachine, number>();
  private readonly links = new Map<string, Map<string, LinkConditions>>();
  /** Both ends of all connections that are not closed. */
  private readonly ends = new Set<NetworkEnd>();
  private readonly silentEnds = new WeakSet<NetworkEnd>();
  /** Pipes with packets held by a blocked path. */
  private readonly waitingPipes = new Set<Pipe>();
  private readonly dependencies: NetworkDependencies;
  private readonly backOffs: SimRandom;

  constructor(dependencies: NetworkDependencies) {
    this.dependencies = dependencies;
    this.backOffs = dependencies.random.branch('back-offs');
  }

  /** The conditions from one host to another, to read or to set. */
  link(from: string, to: string): LinkConditions {
    if (from === to) return LOOPBACK;
    return this.links.get(from)?.get(to) ?? this.conditions;
  }

  /** Changes the path from one host to another, in that direction only. */
  setLink(from: string, to: string, changes: Partial<LinkConditions>): void {
    const ofSource = this.links.get(from) ?? new Map<string, LinkConditions>();
    this.links.set(from, ofSource.set(to, { ...this.link(from, to), ...changes }));
    if (changes.blocked === false) this.retransmit();
  }

  /** Blocks all traffic from the `from` hosts to the `to` hosts. The reverse direction stays open. */
  blockOneWay(from: readonly string[], to: readonly string[]): void {
    for (const source of from) {
      for (const target of to) if (source !== target) this.setLink(source, target, { blocked: true });
    }
  }

  /** Blocks traffic between the two groups in both directions. */
  partition(left: readonly string[], right: readonly string[]): void {
    this.blockOneWay(left, right);
    this.blockOneWay(right, left);
  }

  /** Partitions a host from all others. */
  isolate(name: string): void {
    this.partition([name], [...this.hosts.keys()]);
  }

  /** Unblocks every path. Other conditions are unchanged. */
  heal(): void {
    for (const ofSource of this.links.values()) for (const link of ofSource.values()) link.blocked = false;
    this.retransmit();
  }

  /**
   * Resets all connections between the two groups. Packets in flight are lost, including responses to
   * completed requests.
   */
  breakConnections(left: readonly string[], right: readonly string[]): void {
    for (const end of this.endsBetween(left, right)) end.cut();
  }

  /** The open connections between the two groups deliver nothing more, as if a gateway had forgotten them. New ones work. */
  silenceConnections(left: readonly string[], right: readonly string[]): void {
    for (const end of this.endsBetween(left, right)) this.silentEnds.add(end);
  }

  private endsBetween(left: readonly string[], right: readonly string[]): NetworkEnd[] {
    return [...this.ends].filter((end) => {
      const [near, far] = [end.process.host.name, end.remoteName];
      return (left.includes(near) && right.includes(far)) || (left.includes(far) && right.includes(near));
    });
  }

  findHost(nameOrAddress: string): SimMachine | undefined {
    for (const host of this.hosts.values()) {
      if (host.name === nameOrAddress || host.address === nameOrAddress) return host;
    }
    return undefined;
  }

  listen(listener: SimListener): void {
    this.listeners.add(listener);
  }

  unlisten(listener: SimListener): void {
    this.listeners.delete(listener);
  }

  /** In the order in which they began to listen. */
  listenersOf(host: SimMachine): SimListener[] {
    return [...this.listeners].filter(({ process }) => process.host === host);
  }

  /** Returns an unused port, for `port: 0` and for the local end of connections. */
  freePort(host: SimMachine): number {
    const taken = this.listenersOf(host).map(({ port }) => port);
    let port = this.lastPorts.get(host) ?? 49_151;
    do port = port === 65_535 ? 49_152 : port + 1;
    while (taken.includes(port));
    this.lastPorts.set(host, port);
    return port;
  }

  delayMs(from: string, to: string): number {
    const link = this.link(from, to);
    return this.dependencies.random.between(link.minDelayMs, link.maxDelayMs);
  }

  fragment(bytes: Buffer): Buffer[] {
    if (bytes.length < 2 || !this.dependencies.random.chance(this.conditions.fragmentProbability))
      return [bytes];
    const cut = 1 + this.dependencies.random.below(bytes.length - 1);
    return [bytes.subarray(0, cut), bytes.subarray(cut)];
  }

  /** Registers an open end and returns the pipe to its peer. */
  open(from: NetworkEnd, to: NetworkEnd): Pipe {
    this.ends.add(from);
    return { from, to, lastArrivalMs: 0, underway: [], parked: 0, parkedSinceMs: 0, isBackingOff: false };
  }

  send(pipe: Pipe, packet: Packet): void {
    const link = this.link(pipe.from.process.host.name, pipe.to.process.host.name);
    if (packet.kind === 'data' && this.dependencies.random.chance(link.resetProbability)) {
      pipe.from.fail('ECONNRESET');
      this.send(pipe, { kind: 'reset', code: 'ECONNRESET' });
      return;
    }
    pipe.underway.push(packet);
    // A packet waits behind earlier ones that are held by a blocked path.
    if (pipe.parked > 0) pipe.parked++;
    else this.transmit(pipe, packet);
  }

  /** Ends all connections and listeners of a process. */
  dropProcess(process: SimProcess): void {
    for (const listener of this.listenersOf(process.host)) this.listeners.delete(listener);
    const ends = [...this.ends].filter((end) => end.process === process);
    // The OS either closes a killed process's connections gracefully or resets them.
    for (const end of ends) end.abandon(this.dependencies.random.chance(0.5) ? 'ECONNRESET' : undefined);
  }

  /** Called when a machine loses power. The packets that it had to retransmit are lost too. */
  losePower(process: SimProcess): void {
    if (!this.tcp.silentPowerLoss) return;
    for (const end of [...this.ends]) if (end.process === process) end.vanish();
    for (const pipe of [...this.waitingPipes]) if (pipe.from.process.host === process.host) this.lose(pipe);
  }

  /** A machine has restarted, and resets the connections that it no longer knows. */
  powerIsBack(): void {
    this.retransmit();
  }

  /** Unregisters a closed end. Packets that it sent still arrive. */
  forget(end: NetworkEnd): void {
    this.ends.delete(end);
  }

  /** Drops the packets in flight. */
  lose(pipe: Pipe): void {
    pipe.underway = [];
    pipe.parked = 0;
    this.waitingPipes.delete(pipe);
  }

  private transmit(pipe: Pipe, packet: Packet): void {
    const [source, target] = [pipe.from.process.host.name, pipe.to.process.host.name];
    const nowMs = this.dependencies.nowMs();
    pipe.lastArrivalMs = Math.max(pipe.lastArrivalMs, nowMs + this.delayMs(source, target));
    if (packet.kind === 'data') this.dependencies.mark(fingerprint(packet.bytes));
    const label = (): string => `${pipe.from.label} -> ${pipe.to.label} ${describe(packet)}`;
    this.dependencies.schedule(pipe.lastArrivalMs - nowMs, label, () => {
      if (pipe.parked > 0 || this.isCut(pipe)) this.park(pipe);
      else this.deliver(pipe);
    });
  }

  /** Whether packets go unacknowledged, because the connection is silent, the path is blocked or the receiver has no power. */
  private isCut({ from, to }: Pipe): boolean {
    return (
      this.silentEnds.has(from) ||
      this.link(from.process.host.name, to.process.host.name).blocked ||
      (this.tcp.silentPowerLoss && !to.process.host.hasPower)
    );
  }

  private deliver(pipe: Pipe): void {
    const packet = pipe.underway.shift();
    // The queue is empty if the sender has timed out.
    if (packet !== undefined) pipe.to.receive(packet);
  }

  private park(pipe: Pipe): void {
    const [first] = pipe.underway;
    if (first === undefined) return;
    pipe.parked++;
    this.waitingPipes.add(pipe);
    if (pipe.parked > 1) return;
    pipe.parkedSinceMs = this.dependencies.nowMs();
    this.dependencies.schedule(
      this.tcp.retransmitTimeoutMs,
      () => `${pipe.from.label} retransmission`,
      () => {
        if (pipe.parked === 0 || pipe.underway[0] !== first) return;
        this.lose(pipe);
        pipe.from.fail('ETIMEDOUT');
      },
    );
  }

  /** Retransmits held packets on paths that are open again, each after its sender's backoff. */
  private retransmit(): void {
    for (const pipe of [...this.waitingPipes]) {
      if (pipe.isBackingOff || this.isCut(pipe)) continue;
      const maxMs = Math.min(this.tcp.maxBackOffMs, this.dependencies.nowMs() - pipe.parkedSinceMs);
      if (maxMs <= 0) {
        this.sendAgain(pipe);
        continue;
      }
      pipe.isBackingOff = true;
      const backOffMs = this.backOffs.between(0, maxMs);
      this.dependencies.schedule(
        backOffMs,
        () => `${pipe.from.label} sends again`,
        () => {
          pipe.isBackingOff = false;
          if (!this.isCut(pipe)) this.sendAgain(pipe);
        },
      );
    }
  }

  private sendAgain(pipe: Pipe): void {
    const packets = pipe.underway.slice(0, pipe.parked);
    pipe.parked = 0;
    this.waitingPipes.delete(pipe);
    for (const packet of packets) this.transmit(pipe, packet);
  }
}

/** A cheap hash that samples a few bytes and distinguishes most packets. */
function fingerprint(bytes: Buffer): number {
  const { length } = bytes;
  let hash = length;
  for (const index of [length - 1, length >> 1, length - 9, 11, 7]) {
    hash = Math.imul(hash ^ (bytes[index] ?? 0), 0x0100_0193);
  }
  return hash;
}

/** A packet in the trace: its size and a hash of its bytes (FNV-1a), so that equal traces mean equal bytes. */
function describe(packet: Packet): string {
  if (packet.kind !== 'data') return packet.kind;
  let hash = 0x811c_9dc5;
  for (const byte of packet.bytes) hash = Math.imul(hash ^ byte, 0x0100_0193);
  return `${packet.bytes.length} bytes ${(hash >>> 0).toString(16)}`;
}
