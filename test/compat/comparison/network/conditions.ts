import { setTimeout as delay } from 'node:timers/promises';
import type { Setup } from './configuration.ts';
import type { Host } from './host.ts';
import type { Site } from './site.ts';

export interface NetworkEvent {
  /** Runs before the first connection is opened. */
  prepare?(site: Site): void;
  /** Resolves at the repair, or when stopped servers have been started again. */
  run(site: Site, host: Host): Promise<void>;
  /** The clients send every second, and not every two. */
  readonly isBusy?: boolean;
}

/** Above the 60 s after which Streamkeeper sends keepalive probes. Real gateways wait for several minutes. */
const IDLE_LIMIT_SECONDS = 75;

const wait = (seconds: number): Promise<void> => delay(seconds * 1000);

async function dropFor(seconds: number, { network }: Site, ...matches: string[]): Promise<void> {
  network.firewall(...matches.map((match) => `${match} drop`));
  await wait(seconds);
  network.firewall();
}

function fullCut(seconds: number): NetworkEvent {
  return {
    run: (site, { address }) => dropFor(seconds, site, site.network.from(address), site.network.to(address)),
  };
}

function powerFailure(seconds: number, newAddress?: number): NetworkEvent {
  return {
    async run(site, host) {
      await host.powerOff();
      await wait(seconds);
      host.powerOn(newAddress);
      site.publishNames();
      host.startServers();
    },
  };
}

export const EVENTS = {
  'full cut of 2 s': fullCut(2),
  // TCP retransmits about 105 s after the first loss, and next after about 210 s.
  'full cut of 125 s': fullCut(125),
  'one-way cut of 70 s': { run: (site, host) => dropFor(70, site, site.network.to(host.address)) },
  'cut from the leading host for 45 s': {
    run(site, host) {
      const both = `{ ${host.address}, ${site.roles.leading.address} }`;
      return dropFor(45, site, `${site.network.from(both)} ${site.network.to(both)}`);
    },
  },
  '10% packet loss for 40 s': {
    run: (site) => dropFor(40, site, 'meta l4proto tcp numgen random mod 100 < 10'),
  },
  'vanishes for 70 s': powerFailure(70),
  'reboots in 5 s': powerFailure(5),
  'returns under another address': powerFailure(25, 33),
  'broker stops behind a forgetting gateway': {
    isBusy: true,
    prepare({ network, clientAddress }) {
      const other = `!= ${clientAddress}`;
      network.firewall(
        `${network.from(other)} ${network.to(other)} accept`,
        network.forgetIdle(IDLE_LIMIT_SECONDS),
      );
    },
    async run(_site, { broker }) {
      await wait(IDLE_LIMIT_SECONDS + 5);
      await broker.stop();
      await wait(20);
      broker.start();
    },
  },
  'servers stop behind a forgetting firewall': {
    prepare({ network, clientAddress }) {
      const ofClients = [network.from(clientAddress), network.to(clientAddress)];
      network.firewall(
        ...ofClients.map((match) => `${match} accept`),
        network.forgetIdle(IDLE_LIMIT_SECONDS),
      );
    },
    async run(_site, host) {
      await wait(IDLE_LIMIT_SECONDS + 5);
      await host.stopServers();
      await wait(20);
      host.startServers();
    },
  },
  // Each lookup takes 5 s, until the end of the cell.
  'restarts with slow DNS': {
    async run({ dns }, host) {
      dns.state = 'first is down';
      await host.stopServers();
      host.startServers();
    },
  },
  'restarts while DNS fails for 30 s': {
    async run({ dns }, host) {
      dns.state = 'failing';
      await Promise.all([wait(30), host.stopServers().then(() => host.startServers())]);
      dns.state = 'working';
    },
  },
  'stops and loses its name for 30 s': {
    async run(site, host) {
      await host.stopServers();
      site.dns.addresses.delete(host.name);
      await wait(30);
      site.publishNames();
      host.startServers();
    },
  },
} satisfies Record<string, NetworkEvent>;

export type NetworkCell = {
  readonly event: keyof typeof EVENTS;
  /** The host that the event affects. */
  readonly host: keyof Site['roles'];
  readonly setup: Setup;
};
