import { addressOf, isLoopback } from '../../base/address.ts';
import type { LabServer } from '../../console/api/lab.ts';
import type { TerminalHint } from '../../console/api/lab-terminal.ts';
import type { Net } from '../../env/net.ts';
import { LOOPBACK } from '../../testkit/loopback/held-ports.ts';
import { notInLab } from '../cluster/own-ports.ts';

type Server = Pick<LabServer, 'role' | 'id' | 'address' | 'state'>;

export const USUAL_PORTS = { zookeeper: 2181, broker: 9092 } as const;

const portOf = ({ address }: Server): number => Number(address.split(':').at(-1));
export const usualPortOf = ({ role, id }: Server): number => USUAL_PORTS[role] + id - 1;

/** The last digit of `kafka2`, `hadoop102` or `zk-2.example`. It does not match an IP address. */
const ID_IN_HOST = /^[a-z][\w-]*(\d)(?:\.|$)/i;

/** In the terminal, a server also has the host names and the port that tutorials use, whichever port it listens on. */
export class Addresses {
  readonly servers: readonly Server[];

  constructor(servers: readonly Server[]) {
    this.servers = servers;
  }

  /** The port selects the server, except that on 9092 and 2181 a host name that ends in a server's id does. */
  find(host: string, port: number): Server | undefined {
    const { servers } = this;
    const id = Number(ID_IN_HOST.exec(host)?.[1]);
    return (
      servers.find((each) => each.id === id && USUAL_PORTS[each.role] === port) ??
      servers.find((each) => portOf(each) === port) ??
      servers.find((each) => usualPortOf(each) === port)
    );
  }

  /** The address of a server with this role, preferably a running one. */
  suggest(role: Server['role']): string {
    const server = this.servers.find((each) => each.role === role && each.state === 'running');
    return `localhost:${server === undefined ? USUAL_PORTS[role] : usualPortOf(server)}`;
  }

  /** A network with only the lab's servers, so that a typed command reaches nothing else on this machine or beyond. */
  restrict(net: Net, explain: (hint: TerminalHint) => void): Net {
    return {
      listen: () => Promise.reject(notInLab('EACCES', 'a command')),
      hostname: () => 'localhost',
      resolve: async () => [LOOPBACK],
      connect: async (options) => {
        const server = this.find(options.host, options.port);
        if (server === undefined) {
          explain({ code: 'unknownAddress', subject: addressOf(options) });
          throw notInLab('ECONNREFUSED', addressOf(options));
        }
        if (!isLoopback(options.host)) explain({ code: 'anyHost', subject: options.host });
        return net.connect({ ...options, host: LOOPBACK, port: portOf(server) });
      },
    };
  }
}
