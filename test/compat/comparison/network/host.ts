import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Daemon } from '../../../../tools/peers/process.ts';
import { brokerFile, fullName, HOST_NAMES, zooKeeperFile } from './configuration.ts';
import type { Command, PrivateNetwork } from './private-network.ts';
import type { Programs } from './programs.ts';

const RESTART_DELAY_MS = 5000;

/** A server that is restarted when it exits, as by a service manager. */
class Service {
  exits = 0;
  private daemon: Daemon | undefined;
  private restart: NodeJS.Timeout | undefined;
  private readonly launch: () => Daemon;

  constructor(launch: () => Daemon) {
    this.launch = launch;
  }

  start(): void {
    const daemon = this.launch();
    this.daemon = daemon;
    void daemon.exited.then(() => {
      if (this.daemon !== daemon) return;
      this.exits += 1;
      this.restart = setTimeout(() => this.start(), RESTART_DELAY_MS);
    });
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const { daemon } = this;
    this.daemon = undefined;
    clearTimeout(this.restart);
    await daemon?.stop(signal);
  }
}

/** A host with a ZooKeeper server and a broker. Everything that they have written survives a power failure. */
export class Host {
  readonly id: number;
  readonly name: string;
  readonly zookeeper: Service;
  readonly broker: Service;
  address = '';
  stack = '';
  private readonly network: PrivateNetwork;

  constructor(id: number, network: PrivateNetwork, { deployment, zookeeper, broker }: Programs) {
    this.id = id;
    this.name = fullName(String(HOST_NAMES[id - 1]));
    this.network = network;
    mkdirSync(join(this.name, 'zookeeper'), { recursive: true });
    writeFileSync(join(this.name, 'zookeeper/myid'), `${id}\n`);
    this.zookeeper = this.service('zookeeper', zookeeper, zooKeeperFile(deployment, id));
    this.broker = this.service('broker', broker, brokerFile(deployment, id));
    this.powerOn();
  }

  /** Starts with a new TCP stack. `number` is the last part of the address. */
  powerOn(number: number = this.id): void {
    this.address = this.network.address(number);
    this.stack = this.network.addStack(number);
  }

  /** No peer receives a FIN or a reset. */
  async powerOff(): Promise<void> {
    this.network.unplug(this.stack);
    await Promise.all([this.broker.stop('SIGKILL'), this.zookeeper.stop('SIGKILL')]);
  }

  startServers(): void {
    this.zookeeper.start();
    this.broker.start();
  }

  async stopServers(): Promise<void> {
    await this.broker.stop();
    await this.zookeeper.stop();
  }

  private service(kind: string, command: Command, configuration: string): Service {
    const file = `./${kind}.properties`;
    writeFileSync(join(this.name, file), configuration);
    return new Service(() => {
      const [program, ...args] = this.network.on(this.stack, [...command, file]);
      return new Daemon(program, args, { cwd: this.name, logFile: `${kind}-${this.id}.log` });
    });
  }
}
