import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { listProcesses } from '../../../src/env/node/processes.ts';
import { run } from '../../../tools/peers/process.ts';
import { freePorts } from '../../../tools/peers/targets.ts';
import type { Workspace } from '../../../tools/workspace.ts';
import { documented } from './deployment-guide.ts';

export interface Host {
  readonly number: number;
  readonly name: string;
  readonly dir: string;
  readonly brokerId: number;
  readonly clientPort: number;
  readonly quorumPort: number;
  readonly electionPort: number;
  readonly kafkaPort: number;
  readonly saslPort: number;
}

/** The cluster of the deployment guide. Each host is a directory and a set of ports on 127.0.0.1. */
export class ThreeHosts {
  readonly hosts: Host[] = [];
  readonly workstation: string;
  /** The variables that put the commands on `PATH`. */
  readonly env: Record<string, string>;
  private readonly workspace: Workspace;

  constructor(workspace: Workspace, binDirectory: string) {
    this.workspace = workspace;
    this.workstation = workspace.dir('workstation');
    this.env = { PATH: [binDirectory, dirname(process.execPath), process.env.PATH].join(delimiter) };
  }

  /** Creates the hosts with the guide's certificates and files. */
  async install(): Promise<void> {
    for (const [index, name] of ['one', 'two', 'three'].entries()) {
      const [clientPort = 0, quorumPort = 0, electionPort = 0, kafkaPort = 0, saslPort = 0] =
        await freePorts(5);
      const [number, dir] = [index + 1, this.workspace.dir(name)];
      const brokerId = process.pid + 200_000 + number;
      this.hosts.push({
        number,
        name,
        dir,
        brokerId,
        clientPort,
        quorumPort,
        electionPort,
        kafkaPort,
        saslPort,
      });
    }
    await this.bash(this.onLoopback(documented('openssl')));
    writeFileSync(join(this.workstation, 'admin.properties'), documented('# admin.properties'));
    for (const host of this.hosts) {
      copyFileSync(join(this.workstation, 'ca.pem'), join(host.dir, 'ca.pem'));
      copyFileSync(join(this.workstation, `${host.name}.pem`), join(host.dir, 'host.pem'));
      for (const name of ['zoo.cfg', 'server.properties']) {
        writeFileSync(join(host.dir, name), this.forHost(host, documented(`# ${name}`)));
      }
    }
  }

  /** Replaces the guide's addresses with loopback addresses. */
  onLoopback(text: string): string {
    let adapted = text.replace(/IP:192\.0\.2\.\d/g, 'IP:127.0.0.1');
    for (const { name, clientPort, quorumPort, electionPort, kafkaPort, saslPort } of this.hosts) {
      adapted = adapted
        .replaceAll(`${name}.example.org:2281`, `127.0.0.1:${clientPort}`)
        .replaceAll(`${name}.example.org:2888:3888`, `127.0.0.1:${quorumPort}:${electionPort}`)
        .replaceAll(`${name}.example.org:9093`, `127.0.0.1:${kafkaPort}`)
        .replaceAll(`${name}.example.org:9094`, `127.0.0.1:${saslPort}`);
    }
    assert.doesNotMatch(adapted, /example\.org:/);
    return adapted;
  }

  /** Makes the per-host edits that the guide describes, and moves paths and ports. */
  forHost(host: Host, text: string): string {
    return this.onLoopback(
      text
        .replace('echo 1 >', `echo ${host.number} >`)
        .replaceAll('SSL://one.', `SSL://${host.name}.`)
        // No other broker on this machine has these ids, so the stop script finds only these brokers.
        .replace('broker.id=1', `broker.id=${host.brokerId}\nreserved.broker.max.id=2000000000`)
        .replace('zookeeper.connect=', 'zookeeper.session.timeout.ms=6000\n$&')
        .replace(/\/(?:etc|var\/lib)\/streamkeeper/g, host.dir)
        .replace(
          'secureClientPort=2281',
          `secureClientPort=${host.clientPort}\nsecureClientPortAddress=127.0.0.1`,
        )
        .replace('SSL://:9093', `SSL://127.0.0.1:${host.kafkaPort}`)
        .replace('SSL://:9094', `SSL://127.0.0.1:${host.saslPort}`),
    );
  }

  async bash(script: string, cwd: string = this.workstation): Promise<string> {
    return (await run('bash', ['-ec', script], { cwd, env: this.env, timeoutMs: 60_000 })).stdout;
  }

  startZooKeeper(host: Host): Promise<string> {
    return this.bash(this.forHost(host, documented('zkServer.sh start')), host.dir);
  }

  stopZooKeeper({ dir }: Host): Promise<string> {
    return this.bash('zkServer.sh stop "$PWD/zoo.cfg"', dir);
  }

  startBroker(host: Host): Promise<string> {
    return this.bash(this.forHost(host, documented('kafka-server-start.sh')), host.dir);
  }

  stopBroker({ brokerId }: Host): Promise<string> {
    return this.bash(`kafka-server-stop.sh --node-id=${brokerId}`);
  }

  async hasLeaderAndTwoFollowers(): Promise<boolean> {
    const modes = await Promise.all(
      this.hosts.map(({ dir }) => this.bash('zkServer.sh status "$PWD/zoo.cfg" || true', dir)),
    );
    const count = (mode: string): number => modes.filter((text) => text.includes(`Mode: ${mode}`)).length;
    return count('leader') === 1 && count('follower') === 2;
  }

  /** The ids of this cluster's processes whose command line contains the text. */
  running(text = ''): number[] {
    return listProcesses()
      .filter(({ words }) => [this.workspace.path, text].every((part) => words.join(' ').includes(part)))
      .map(({ pid }) => pid);
  }

  kill(host?: Host): void {
    for (const pid of this.running(host?.dir)) process.kill(pid, 'SIGKILL');
  }

  /** A file on the workstation. */
  read(name: string): string {
    return readFileSync(join(this.workstation, name), 'utf8');
  }

  addresses(port: 'kafkaPort' | 'saslPort'): string {
    return this.hosts.map((host) => `127.0.0.1:${host[port]}`).join(',');
  }

  clientOptions(user: string): { bootstrapServers: string; ssl: { ca: string; cert: string; key: string } } {
    const pem = this.read(`${user}.pem`);
    return {
      bootstrapServers: this.addresses('kafkaPort'),
      ssl: { ca: this.read('ca.pem'), cert: pem, key: pem },
    };
  }
}
