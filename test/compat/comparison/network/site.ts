import { until } from '../../../../tools/until.ts';
import { clientVariables } from './configuration.ts';
import { Host } from './host.ts';
import { NameServers } from './name-servers.ts';
import type { PrivateNetwork } from './private-network.ts';
import type { Programs } from './programs.ts';
import { Traffic } from './traffic.ts';
import { Workstation } from './workstation.ts';

const CLIENT_HOST = 10;
const STARTUP = { withinMs: 180_000, everyMs: 400 };

/** The guide's three hosts, a host for the clients, and two name servers. */
export class Site {
  readonly network: PrivateNetwork;
  readonly dns: NameServers;
  readonly workstation: Workstation;
  readonly hosts: readonly [Host, Host, Host];
  /** Each host leads a partition of each topic. The leading one also has ZooKeeper's leader, the controller and the coordinators. */
  readonly roles: { readonly leading: Host; readonly following: Host };
  readonly clientAddress: string;
  private readonly clientStack: string;
  private readonly programs: Programs;

  constructor(network: PrivateNetwork, programs: Programs) {
    this.network = network;
    this.programs = programs;
    this.dns = new NameServers(network.ownAddresses);
    this.workstation = new Workstation(programs.deployment);
    const host = (id: number): Host => new Host(id, network, programs);
    this.hosts = [host(1), host(2), host(3)];
    this.roles = { following: this.hosts[0], leading: this.hosts[2] };
    this.clientAddress = network.address(CLIENT_HOST);
    this.clientStack = network.addStack(CLIENT_HOST);
    this.publishNames();
  }

  get openSockets(): number {
    const stacks = [this.clientStack, ...this.hosts.map(({ stack }) => stack)];
    return stacks.reduce((sum, stack) => sum + this.network.openSockets(stack), 0);
  }

  get serverExits(): number {
    return this.hosts.reduce((sum, { zookeeper, broker }) => sum + zookeeper.exits + broker.exits, 0);
  }

  publishNames(): void {
    for (const { name, address } of this.hosts) this.dns.addresses.set(name, address);
    this.network.setOwnNames(this.hosts);
  }

  /**
   * The order decides the roles: two ZooKeeper servers elect the one with the higher id, and the first broker
   * becomes the controller.
   */
  async startServers(): Promise<void> {
    const { workstation, hosts } = this;
    const [one, two, three] = hosts;
    for (const group of [[three, two], [one]]) {
      for (const host of group) host.zookeeper.start();
      await until('ZooKeeper serves', () => workstation.zooKeeperServes(group), STARTUP);
    }
    three.broker.start();
    await until('the first broker serves', () => workstation.hasBrokers(1), STARTUP);
    await workstation.authorizeClients();
    for (const host of [one, two]) host.broker.start();
    await until('three brokers serve', () => workstation.hasBrokers(3), STARTUP);
    await workstation.createTopics();
  }

  async startClients(intervalMs: number): Promise<Traffic> {
    const traffic = new Traffic(intervalMs);
    for (const [name, command] of Object.entries(this.programs.clients))
      traffic.start(
        name,
        this.network.on(this.clientStack, command),
        clientVariables(this.programs.deployment),
      );
    await until('all clients read', () => traffic.flowsSince(0), STARTUP);
    return traffic;
  }
}
