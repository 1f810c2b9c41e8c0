import { MalformedError } from '../../base/malformed-error.ts';
import type { Endpoint, MessageContent } from '../../console/api/lab-simulation.ts';
import type { Env } from '../../env/env.ts';
import type { Connection, ConnectOptions, Net } from '../../env/net.ts';
import type { LoopbackMachines, ServerPort } from '../../testkit/loopback/loopback-machines.ts';
import { DelayedConnection, type Send } from './delayed-connection.ts';
import type { Decoder } from './messages/decoder.ts';
import { ElectionDecoder } from './messages/election.ts';
import { KafkaDecoder, type ShownTopic } from './messages/kafka.ts';
import { QuorumDecoder } from './messages/quorum.ts';
import { ZooKeeperClientDecoder } from './messages/zookeeper-client.ts';
import { type Route, Transit } from './transit.ts';

/** The clients with which the test kit and the lessons prepare and check the cluster. The picture omits them. */
const HIDDEN_CLIENTS: ReadonlySet<string> = new Set(['client', 'lesson']);

const FNV_PRIME = 0x0100_0193;

type ProcessEnv = Pick<Env, 'net' | 'timers'>;

/** Gives the connections of the lab's processes a latency, and decodes the messages on them. */
export class SimulatedNetwork {
  readonly transit: Transit;
  /** Of all bytes so far and their times. It tells whether a replay has diverged. */
  checksum = 0;
  private readonly machines: LoopbackMachines;
  private readonly shownTopic: ShownTopic;
  private readonly links: Net;

  constructor(machines: LoopbackMachines, shownTopic: ShownTopic) {
    const own = machines.time.machine('client');
    this.machines = machines;
    this.shownTopic = shownTopic;
    this.links = own.net;
    this.transit = new Transit(own);
  }

  netOf(from: Endpoint, env: ProcessEnv): Net {
    const { net } = env;
    if (from.role === 'client' && HIDDEN_CLIENTS.has(from.name)) return net;
    return {
      listen: (options, accept) => net.listen(options, accept),
      connect: (options) => this.connect(from, env, options),
      resolve: (host) => net.resolve(host),
      hostname: () => net.hostname(),
    };
  }

  private async connect(
    from: Endpoint,
    { net, timers }: ProcessEnv,
    options: ConnectOptions,
  ): Promise<Connection> {
    const server = this.machines.serverAt(options.port);
    if (server === undefined) return net.connect(options);
    const decoder = this.decoderOf(from, server);
    return new DelayedConnection({
      link: await this.links.connect(options),
      timers,
      toServer: this.sender({ from, to: server.machine }, (bytes) => decoder.fromClient(bytes)),
      toClient: this.sender({ from: server.machine, to: from }, (bytes) => decoder.fromServer(bytes)),
    });
  }

  private decoderOf(from: Endpoint, { machine, port }: ServerPort): Decoder {
    if (machine.role === 'broker') return new KafkaDecoder(from.role === 'broker', this.shownTopic);
    if (port === 'election') return new ElectionDecoder();
    return port === 'quorum' ? new QuorumDecoder() : new ZooKeeperClientDecoder();
  }

  private sender(route: Route, decode: (bytes: Buffer) => MessageContent[]): Send {
    let isDecodable = true;
    return (bytes, deliver) => {
      if (bytes !== undefined) this.addToChecksum(bytes);
      let contents: MessageContent[] = [];
      try {
        if (bytes !== undefined && isDecodable) contents = decode(bytes);
      } catch (error) {
        if (!(error instanceof MalformedError)) throw error;
        // A four-letter word, or a client at the wrong port. The server still gets the bytes, and responds as it would.
        isDecodable = false;
      }
      this.transit.send(route, this.isCut(route) ? [] : contents, deliver);
    };
  }

  private addToChecksum(bytes: Buffer): void {
    let sum = Math.imul(this.checksum ^ this.machines.clock.nowMs(), FNV_PRIME);
    for (let at = 0; at < bytes.length; at++) sum = Math.imul(sum ^ (bytes[at] ?? 0), FNV_PRIME);
    this.checksum = sum >>> 0;
  }

  /** Whether the test kit drops the route's bytes. */
  private isCut({ from, to }: Route): boolean {
    if (from.role === 'client' || to.role === 'client') return false;
    return this.machines.hostOf(from).isIsolated || this.machines.hostOf(to).isIsolated;
  }
}
