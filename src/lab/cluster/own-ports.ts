import { addressOf } from '../../base/address.ts';
import type { Net } from '../../env/net.ts';
import { LOOPBACK } from '../../testkit/loopback/held-ports.ts';

/**
 * A network on loopback that connects only to its own listeners, whatever the host name. A pasted command can give
 * the lab's servers and clients any address, for example in `advertised.listeners` or in a broker's znode.
 */
export function withOwnPortsOnly(net: Net): Net {
  const ports = new Set<number>();
  return {
    hostname: () => net.hostname(),
    resolve: async () => [LOOPBACK],
    async listen(options, accept) {
      const listener = await net.listen({ ...options, host: LOOPBACK }, accept);
      const { host, port } = listener;
      ports.add(port);
      const close = (): Promise<void> => {
        ports.delete(port);
        return listener.close();
      };
      return { host, port, close };
    },
    async connect(options) {
      if (!ports.has(options.port)) throw notInLab('ECONNREFUSED', addressOf(options));
      return net.connect({ ...options, host: LOOPBACK });
    },
  };
}

export function notInLab(code: string, subject: string): Error {
  return Object.assign(new Error(`${subject} is not a server of the lab`), { code });
}
