import { ConcurrencyLimiter } from '../../base/concurrency-limiter.ts';
import { pause } from '../../base/pause.ts';
import { FileSystemError } from '../memory/file-system-error.ts';
import { NameLookups } from '../name-lookups.ts';
import { type Connection, type ConnectOptions, type Listener, LookupTimeoutError, type Net } from '../net.ts';
import type { Timer } from '../timers.ts';
import { SimConnection } from './sim-connection.ts';
import type { SimMachine } from './sim-machine.ts';
import type { SimListener, SimNetwork } from './sim-network.ts';
import type { SimProcess } from './sim-process.ts';

const DEFAULT_CONNECT_TIMEOUT_MS = 60_000;
/** Delay before a connection attempt resends its SYN. */
const SYN_RETRY_MS = 1000;
/** As in Node. */
const LOOKUPS_AT_A_TIME = 2;
const LOOPBACK_ADDRESS = '127.0.0.1';

/** The network as one process sees it. */
export class SimNet implements Net {
  private readonly network: SimNetwork;
  private readonly process: SimProcess;
  private readonly names: NameLookups<string[]>;

  constructor(network: SimNetwork, process: SimProcess) {
    this.network = network;
    this.process = process;
    const threads = new ConcurrencyLimiter(LOOKUPS_AT_A_TIME);
    this.names = new NameLookups(process.timers, (name) => threads.run(() => this.askNameServer(name)));
  }

  async listen(
    options: { host?: string; port: number; backlog?: number },
    accept: (connection: Connection) => void,
  ): Promise<Listener> {
    this.process.check();
    this.needDescriptor();
    if (this.needsLookup(options.host)) await this.names.find(options.host);
    const owner = this.process.host;
    const host = this.bindAddress(options.host);
    const port = options.port === 0 ? this.network.freePort(owner) : options.port;
    const taken = this.network
      .listenersOf(owner)
      .some(
        (other) =>
          other.port === port && (other.host === host || other.host === '0.0.0.0' || host === '0.0.0.0'),
      );
    if (taken) throw new FileSystemError('EADDRINUSE', `cannot listen on ${options.host ?? '*'}:${port}`);
    const listener: SimListener = {
      host,
      port,
      process: this.process,
      accept,
      close: async () => this.network.unlisten(listener),
    };
    this.network.listen(listener);
    return listener;
  }

  async connect(options: ConnectOptions): Promise<Connection> {
    this.process.check();
    this.needDescriptor();
    return new Promise((resolve, reject) => {
      const attempt = new ConnectAttempt(this.network, this.process, options, { resolve, reject });
      attempt.begin(
        this.needsLookup(options.host) ? this.names.find(options.host, options.lookupWaitMs) : undefined,
      );
    });
  }

  async resolve(host: string): Promise<string[]> {
    this.process.check();
    if (isLoopback(host)) return [LOOPBACK_ADDRESS];
    const found = this.network.findHost(host);
    if (found === undefined) throw new FileSystemError('ENOTFOUND', `no host named ${host}`);
    return [found.address];
  }

  hostname(): string {
    return this.process.host.name;
  }

  async canonicalHostname(): Promise<string> {
    return this.process.host.name;
  }

  private needsLookup(host: string | undefined): host is string {
    return this.network.dns !== undefined && host !== undefined && this.network.hosts.has(host);
  }

  private async askNameServer(name: string): Promise<string[]> {
    const { delayMs = 0, errorCode } = this.network.dns ?? {};
    await pause(this.process.timers, delayMs);
    if (errorCode !== undefined) throw new FileSystemError(errorCode, `cannot resolve ${name}`);
    return this.resolve(name);
  }

  private needDescriptor(): void {
    if (!this.process.host.disk.faults.outOfDescriptors) return;
    throw new FileSystemError('EMFILE', 'too many open files for another socket');
  }

  private bindAddress(host: string | undefined): string {
    if (host === undefined || host === '0.0.0.0' || host === '::' || host === '') return '0.0.0.0';
    if (isLoopback(host)) return LOOPBACK_ADDRESS;
    if (this.network.findHost(host) === this.process.host) return this.process.host.address;
    throw new FileSystemError('EADDRNOTAVAIL', `${host} is not an address of ${this.process.host.name}`);
  }
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || host.startsWith('127.');
}

/** One call of `connect`. Resends its SYN until the peer responds or the timeout expires. */
class ConnectAttempt {
  private readonly network: SimNetwork;
  private readonly process: SimProcess;
  private readonly options: ConnectOptions;
  private readonly promise: { resolve(connection: Connection): void; reject(error: Error): void };
  private timeout: Timer | undefined;
  private over = false;
  private accepted = false;
  private isResolved = false;

  constructor(
    network: SimNetwork,
    process: SimProcess,
    options: ConnectOptions,
    promise: { resolve(connection: Connection): void; reject(error: Error): void },
  ) {
    this.network = network;
    this.process = process;
    this.options = options;
    this.promise = promise;
  }

  begin(lookup: Promise<string[]> | undefined): void {
    const { host, port, timeoutMs = DEFAULT_CONNECT_TIMEOUT_MS } = this.options;
    const target = isLoopback(host) ? this.process.host : this.network.findHost(host);
    const label = `connect ${host}:${port}`;
    if (target === undefined) {
      this.process.after(0, label, () => this.fail('ENOTFOUND'));
      return;
    }
    this.timeout = this.process.after(timeoutMs, `${label} timeout`, () => this.fail('ETIMEDOUT'));
    if (lookup === undefined) this.sendSyn(target);
    else
      lookup.then(
        (addresses) => {
          // Packets to a host's previous address are dropped.
          if (isLoopback(host) || addresses.includes(target.address)) this.sendSyn(target);
          else this.isResolved = true;
        },
        ({ code }: FileSystemError) => this.fail(code),
      );
  }

  private sendSyn(target: SimMachine): void {
    this.isResolved = true;
    if (this.over || this.accepted) return;
    const [from, to] = [this.process.host.name, target.name];
    this.process.after(this.network.delayMs(from, to), `knock ${to}:${this.options.port}`, () => {
      if (this.over || this.accepted) return;
      if (this.network.link(from, to).blocked || !target.hasPower) {
        this.process.after(SYN_RETRY_MS, `knock again ${to}`, () => this.sendSyn(target));
        return;
      }
      const listener = this.network
        .listenersOf(target)
        .find((each) => each.port === this.options.port && this.reaches(target, each));
      if (listener === undefined) this.sendRefusal(target);
      else this.open(target, listener);
    });
  }

  private reaches(target: SimMachine, listener: SimListener): boolean {
    const wanted = isLoopback(this.options.host) ? LOOPBACK_ADDRESS : target.address;
    return listener.host === '0.0.0.0' || listener.host === wanted;
  }

  private sendRefusal(target: SimMachine): void {
    const [from, to] = [target.name, this.process.host.name];
    this.process.after(this.network.delayMs(from, to), 'refused', () => {
      if (this.network.link(from, to).blocked) this.sendSyn(target);
      else this.fail('ECONNREFUSED');
    });
  }

  private open(target: SimMachine, listener: SimListener): void {
    this.accepted = true;
    const near = isLoopback(this.options.host) ? LOOPBACK_ADDRESS : this.process.host.address;
    const far = isLoopback(this.options.host) ? LOOPBACK_ADDRESS : target.address;
    const ends = { localPort: this.network.freePort(this.process.host), remotePort: listener.port };
    const client = new OpeningConnection(this.network, this.process, {
      ...ends,
      localHost: near,
      remoteHost: far,
    });
    client.opened = () => {
      if (this.over) client.destroy();
      else this.succeed(client);
    };
    client.failed = (code) => this.fail(code);
    const server = new SimConnection(this.network, listener.process, {
      localHost: far,
      localPort: listener.port,
      remoteHost: near,
      remotePort: ends.localPort,
    });
    client.join(server);
    server.join(client);
    // The OS accepts the connection now, and the program receives it in its next turn.
    server.acknowledgeOpen();
    listener.process.after(0, `accept ${server.label}`, () => {
      // The runtime closes an accepted connection if it is out of file descriptors.
      if (this.network.listenersOf(target).includes(listener) && !target.disk.faults.outOfDescriptors)
        listener.accept(server);
      else server.destroy();
    });
  }

  private succeed(connection: Connection): void {
    this.over = true;
    this.timeout?.cancel();
    this.promise.resolve(connection);
  }

  private fail(code: string): void {
    if (this.over) return;
    this.over = true;
    this.timeout?.cancel();
    const { host, port } = this.options;
    if (code === 'ETIMEDOUT' && !this.isResolved) this.promise.reject(new LookupTimeoutError(this.options));
    else this.promise.reject(new FileSystemError(code, `cannot connect to ${host}:${port}`));
  }
}

/** The client's end of a connection, returned to the caller when the server's response arrives. */
class OpeningConnection extends SimConnection {
  opened: () => void = () => undefined;
  failed: (code: string) => void = () => undefined;

  override receive(packet: Parameters<SimConnection['receive']>[0]): void {
    if (packet.kind === 'open') {
      if (!this.isClosed) this.opened();
      return;
    }
    if (packet.kind === 'reset') this.failed(packet.code);
    super.receive(packet);
  }
}
