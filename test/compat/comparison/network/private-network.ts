import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readlinkSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

export type Command = readonly [program: string, ...args: string[]];

/** With these options of `unshare`, all hosts, mounts and processes end with the first process. */
export const UNSHARE: readonly string[] = [
  '--net',
  '--mount',
  '--uts',
  '--pid',
  '--mount-proc',
  '--kill-child',
];

const LOCALHOST = '127.0.0.1 localhost';
/** The last parts of the addresses of this process. */
const OWN_NUMBERS = [101, 102];

export function currentNamespaces(): string[] {
  return ['net', 'mnt', 'uts', 'pid'].map((kind) => readlinkSync(`/proc/self/ns/${kind}`));
}

function sh(script: string, input = ''): string {
  return execFileSync('sh', ['-ec', script], { input, encoding: 'utf8' });
}

/** A switch with a firewall, and no link to anything else. This process is connected to it, and observes the hosts. */
export class PrivateNetwork {
  /** The addresses of this process, which the hosts use as their name servers. */
  readonly ownAddresses: readonly string[];
  readonly isIpv6: boolean;
  private stacks = 0;

  /** Refuses to change anything in one of `machineNamespaces`. */
  constructor(machineNamespaces: readonly string[], isIpv6: boolean) {
    const isPrivate =
      process.pid === 1 && currentNamespaces().every((each) => !machineNamespaces.includes(each));
    assert.ok(isPrivate, 'the test hosts need their own namespaces: use "npm run compare -- network"');
    this.isIpv6 = isIpv6;
    this.ownAddresses = OWN_NUMBERS.map((number) => this.address(number));
    this.mountResolverFiles();
    sh(`hostname localhost; ip link set lo up
      ip link add switch type bridge mcast_snooping 0; ip link set switch arp off up
      ip link add eth0 type veth peer name observer; ip link set observer master switch up; ip link set eth0 up
      ${OWN_NUMBERS.map((number) => `ip ${this.addAddress(number)}`).join('\n')}`);
  }

  /** An address from the ranges for documentation. */
  address(number: number): string {
    return this.isIpv6 ? `2001:db8::${number}` : `192.0.2.${number}`;
  }

  /** Connects a new TCP stack to the switch, and returns its name. `number` is below 100. */
  addStack(number: number): string {
    const stack = `host${++this.stacks}`;
    sh(`ip netns add ${stack}
      ip link add ${stack} type veth peer name eth0 address 02:00:00:00:00:${number} netns ${stack}
      ip -n ${stack} link set lo up; ip -n ${stack} link set eth0 up; ip -n ${stack} ${this.addAddress(number)}
      ip link set ${stack} master switch up`);
    return stack;
  }

  unplug(stack: string): void {
    sh(`ip link set ${stack} nomaster`);
  }

  /** Makes a command use a stack, and resolve names only through DNS. */
  on(stack: string, command: Command): Command {
    const script = 'mount --bind /run/no-hosts /etc/hosts && exec "$@"';
    return [
      'nsenter',
      `--net=/run/netns/${stack}`,
      'unshare',
      '--mount',
      'sh',
      '-c',
      script,
      'sh',
      ...command,
    ];
  }

  /** Lets this process resolve the names even while DNS fails. */
  setOwnNames(hosts: readonly { name: string; address: string }[]): void {
    writeFileSync(
      '/run/hosts',
      [LOCALHOST, ...hosts.map(({ name, address }) => `${address} ${name}`), ''].join('\n'),
    );
  }

  /** Counts the established TCP connections of a stack, except those of this process. */
  openSockets(stack: string): number {
    return sh(`nsenter --net=/run/netns/${stack} ss -Htn state established`)
      .split('\n')
      .filter((line) => line !== '' && !this.ownAddresses.some((own) => line.includes(own))).length;
  }

  /** Replaces all rules, which have the syntax of nftables. They do not apply to this process's TCP connections. */
  firewall(...rules: string[]): void {
    const type = this.isIpv6 ? 'ipv6_addr' : 'ipv4_addr';
    const own = `{ ${this.ownAddresses.join()} }`;
    sh(
      'nft -f -',
      `table bridge test
      delete table bridge test
      table bridge test {
        set flows { type ${type} . inet_service . ${type} . inet_service; flags dynamic, timeout; }
        chain pass {
          type filter hook forward priority 0;
          ${this.from(own)} meta l4proto tcp accept
          ${this.to(own)} meta l4proto tcp accept
          ${rules.join('\n')}
        }
      }\n`,
    );
  }

  from(address = ''): string {
    return `${this.isIpv6 ? 'ip6' : 'ip'} saddr ${address}`;
  }

  to(address = ''): string {
    return `${this.isIpv6 ? 'ip6' : 'ip'} daddr ${address}`;
  }

  /** The rules of a NAT gateway or stateful firewall. They also drop connections that were opened before them. */
  forgetIdle(seconds: number): string {
    const flow = `${this.from()} . tcp sport . ${this.to()} . tcp dport`;
    const renew = `update @flows { ${flow} timeout ${seconds}s } accept`;
    return `tcp flags & syn == syn ${renew}\n${flow} @flows ${renew}\ntcp flags & rst == 0 drop`;
  }

  private addAddress(number: number): string {
    return `address add ${this.address(number)}${this.isIpv6 ? '/64 nodad' : '/24'} dev eth0`;
  }

  private mountResolverFiles(): void {
    const files = Object.entries({
      hosts: LOCALHOST,
      'nsswitch.conf': 'hosts: files dns',
      'resolv.conf': this.ownAddresses.map((address) => `nameserver ${address}`).join('\n'),
    }).map(([name, text]) => ({ name, text, target: realpathSync(`/etc/${name}`) }));
    sh('mount -t tmpfs -o size=1m none /run');
    writeFileSync('/run/no-hosts', `${LOCALHOST}\n`);
    for (const { name, text, target } of files) {
      writeFileSync(`/run/${name}`, `${text}\n`);
      // With systemd-resolved, resolv.conf is a link into /run, which is now empty.
      if (!existsSync(target)) {
        mkdirSync(dirname(target), { recursive: true });
        writeFileSync(target, '');
      }
      execFileSync('mount', ['--bind', `/run/${name}`, target]);
    }
  }
}
