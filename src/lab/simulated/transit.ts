import type { Endpoint, LabMessage, MessageContent } from '../../console/api/lab-simulation.ts';
import type { Env } from '../../env/env.ts';

/** One way. Far below the 200 ms for which an election waits for a better vote. */
export const LATENCY_MS = 20;
/** Packets arrive one at a time, so that a step shows the effect of each. */
const GAP_MS = 0.01;

export type MessageChange = 'sent' | 'arrived';

/** One direction of a connection. */
export interface Route {
  readonly from: Endpoint;
  readonly to: Endpoint;
}

interface Packet {
  readonly route: Route;
  readonly sentMs: number;
  readonly arrivesMs: number;
  readonly contents: readonly (MessageContent & { readonly id: number })[];
  readonly deliveries: (() => void)[];
}

/** The packets in flight on all connections. Those of one route arrive in order. */
export class Transit {
  hasLatency = true;
  showsHeartbeats = false;
  /** Called for shown messages only. */
  onChange: ((change: MessageChange) => void) | undefined;
  private readonly env: Pick<Env, 'clock' | 'timers'>;
  private readonly packets = new Set<Packet>();
  private readonly lastPackets = new Map<Route, Packet>();
  private lastArrivalMs = 0;
  private lastId = 0;

  constructor(env: Pick<Env, 'clock' | 'timers'>) {
    this.env = env;
  }

  send(route: Route, contents: readonly MessageContent[], deliver: () => void): void {
    if (!this.hasLatency) {
      const ahead = this.lastPackets.get(route);
      if (ahead === undefined) deliver();
      else ahead.deliveries.push(deliver);
      return;
    }
    const sentMs = this.env.clock.monotonicMs();
    this.lastArrivalMs = Math.max(sentMs + LATENCY_MS, this.lastArrivalMs + GAP_MS);
    const packet: Packet = {
      route,
      sentMs,
      arrivesMs: this.lastArrivalMs,
      contents: contents.map((content) => ({ ...content, id: ++this.lastId })),
      deliveries: [deliver],
    };
    this.packets.add(packet);
    this.lastPackets.set(route, packet);
    this.env.timers.after(packet.arrivesMs - sentMs, () => this.arrive(packet));
    if (this.shownOf(packet).length > 0) this.onChange?.('sent');
  }

  messages(): LabMessage[] {
    const nowMs = this.env.clock.monotonicMs();
    return [...this.packets].flatMap((packet) => {
      const progress = Math.min(1, (nowMs - packet.sentMs) / (packet.arrivesMs - packet.sentMs));
      return this.shownOf(packet).map((content) => ({ ...content, ...packet.route, progress }));
    });
  }

  private arrive(packet: Packet): void {
    if (this.lastPackets.get(packet.route) === packet) this.lastPackets.delete(packet.route);
    this.packets.delete(packet);
    if (this.shownOf(packet).length > 0) this.onChange?.('arrived');
    for (const deliver of packet.deliveries) deliver();
  }

  private shownOf({ contents }: Packet): Packet['contents'] {
    return this.showsHeartbeats ? contents : contents.filter(({ kind }) => kind !== 'heartbeat');
  }
}
