import type { Connection, Listener } from '../net.ts';
import type { EventLabel, EventQueue } from './event-queue.ts';
import type { SimMachine } from './sim-machine.ts';
import type { SimProcess } from './sim-process.ts';
import type { SimRandom } from './sim-random.ts';

/** How a network path behaves, in one direction. */
export interface LinkConditions {
  /** One-way delay, drawn between the two for each packet; order is kept within a connection. */
  minDelayMs: number;
  maxDelayMs: number;
  /** Chance of each packet to break its connection, at both ends: TCP loses no bytes silently. */
  resetProbability: number;
  /** Chance of a turn's bytes to arrive in several pieces. */
  fragmentProbability: number;
  /** While set, nothing gets through; what was sent waits for the path to come back. */
  blocked: boolean;
}

/** What the systems of the hosts do about connections; tests set it at any time. */
export interface TcpConditions {
  /** A sender whose bytes meet a blocked path this long sees its connection fail with ETIMEDOUT. */
  retransmitTimeoutMs: number;
  /**
   * A system tries again after pauses that double: bytes that a blocked path held back arrive up to as long after it
   * has opened as it was blocked, and at most this late. New connections overtake them meanwhile. 0 sends them at once.
   */
  maxBackOffMs: number;
  /** Bytes that the systems of both ends take over at once; what is beyond waits at the sender. */
  windowBytes: number;
  /** `write` asks its caller to stop when more than this is waiting. */
  fullBytes: number;
  /** A machine without power says nothing: the other ends of its connections learn it when it is up again, or never. */
  silentPowerLoss: boolean;
}

const LOOPBACK: LinkConditions = {
  minDelayMs: 0.01,
  maxDelayMs: 0.05,
  resetProbability: 0,
  fragmentProbability: 0.05,
  blocked: false,
};

/** What travels from one end of a connection to the other, in order. */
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
  /** Breaks both ends, and what is on its way between them is lost. */
  cut(): void;
  /** The process behind this end is gone; its system ends the connection for it. */
  abandon(code: string | undefined): void;
  /** The machine of this end has lost its power: nobody learns of it. */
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
  /** Packets that have not arrived, in the order of sending: whatever arrives is the first of them. */
  underway: Packet[];
  /** How many of them have met a blocked path. */
  parked: number;
  parkedSinceMs: number;
  /** The path is open, and the sender's system has not tried again yet. */
  isBackingOff: boolean;
}

export interface NetworkDependencies {
  random: SimRandom;
  nowMs(): number;
  schedule(delayMs: number, label: EventLabel, action: () => void): ReturnType<EventQueue['push']>;
  /** Takes a packet into the digest of the run. */
  mark(value: number): void;
}

/**
 * The simulated network: every ordered pair of hosts has conditions of its own, so that a partition may be
 * one-way.
 */
export class SimNetwork {
  /** Conditions of all paths between hosts that have none of their own. */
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
  readonly hosts = new Map<string, SimMachine>();
  private readonly listeners = new Set<SimListener>();
  /** The port that a host gave out last by itself. */
  private readonly lastPorts = new Map<SimMachine, number>();
  private readonly links = new Map<string, Map<string, LinkConditions>>();
  /** Both ends of all connections that are not closed. */
  private readonly ends = new Set<NetworkEnd>();
  /** Pipes with packets that met a blocked path. */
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

  /** Changes the path from one host to another, in this direction alone. */
  setLink(from: string, to: string, changes: Partial<LinkConditions>): void {
    const ofSource = this.links.get(from) ?? new Map<string, LinkConditions>();
    this.links.set(from, ofSource.set(to, { ...this.link(from, to), ...changes }));
    if (changes.blocked === false) this.retransmit();
  }

  /** Lets nothing through from any of `from` to any of `to`; the way back stays open. */
  blockOneWay(from: readonly string[], to: readonly string[]): void {
    for (const source of from) {
      for (const target of to) if (source !== target) this.setLink(source, target, { blocked: true });
    }
  }

  /** Cuts the two groups off from each other. */
  partition(left: readonly string[], right: readonly string[]): void {
    this.blockOneWay(left, right);
    this.blockOneWay(right, left);
  }

  /** Cuts a host off from all others. */
  isolate(name: string): void {
    this.partition([name], [...this.hosts.keys()]);
  }

  /** Opens every path again; other conditions stay. */
  heal(): void {
    for (const ofSource of this.links.values()) for (const link of ofSource.values()) link.blocked = false;
    this.retransmit();
  }

  /** Breaks all connections between the two groups: what is on its way is lost, answers to what was done as well. */
  breakConnections(left: readonly string[], right: readonly string[]): void {
    for (const end of [...this.ends]) {
      const [near, far] = [end.process.host.name, end.remoteName];
      const isBetween =
        (left.includes(near) && right.includes(far)) || (left.includes(far) && right.includes(near));
      if (isBetween) end.cut();
    }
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

  /** A port that nobody listens on, for `port: 0` and the near end of connections. */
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

  /** The way from an end that is open from now on to the other end of its connection. */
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
    // Behind packets that wait for the path, it waits as well.
    if (pipe.parked > 0) pipe.parked++;
    else this.transmit(pipe, packet);
  }

  /** Ends all connections and listeners of a process. */
  dropProcess(process: SimProcess): void {
    for (const listener of this.listenersOf(process.host)) this.listeners.delete(listener);
    const ends = [...this.ends].filter((end) => end.process === process);
    // The system of a killed process ends its connections in an orderly way or resets them.
    for (const end of ends) end.abandon(this.dependencies.random.chance(0.5) ? 'ECONNRESET' : undefined);
  }

  /** A machine has lost its power, and with it what its system had to send again. */
  losePower(process: SimProcess): void {
    if (!this.tcp.silentPowerLoss) return;
    for (const end of [...this.ends]) if (end.process === process) end.vanish();
    for (const pipe of [...this.waitingPipes]) if (pipe.from.process.host === process.host) this.lose(pipe);
  }

  /** A machine is up again: its system answers for connections that it knows nothing of. */
  powerIsBack(): void {
    this.retransmit();
  }

  /** The end is closed; what it has sent still arrives. */
  forget(end: NetworkEnd): void {
    this.ends.delete(end);
  }

  /** What is on its way arrives no more. */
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

  /** Nobody at the other side confirms what arrives. */
  private isCut({ from, to }: Pipe): boolean {
    return (
      this.link(from.process.host.name, to.process.host.name).blocked ||
      (this.tcp.silentPowerLoss && !to.process.host.hasPower)
    );
  }

  private deliver(pipe: Pipe): void {
    const packet = pipe.underway.shift();
    // None is left when the sender has given up.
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

  /** Sends again what had met paths that are open now, each system when its pause is over. */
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

/** Tells most packets apart, at the cost of a few bytes of each. */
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
