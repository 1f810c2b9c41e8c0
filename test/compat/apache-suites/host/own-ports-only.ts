import dns from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';
import { isIP, Socket } from 'node:net';

function refuseLookups(): void {
  const needsNoQuery = (host: string): boolean => host === 'localhost' || isIP(host) !== 0;
  const notFound = (host: string): Error =>
    Object.assign(new Error(`getaddrinfo ENOTFOUND ${host}`), { code: 'ENOTFOUND' });
  const { lookup } = dns;
  const { lookup: lookupAsync } = dns.promises;
  Object.assign(dns, {
    lookup(host: string, ...rest: unknown[]): void {
      if (needsNoQuery(host)) Reflect.apply(lookup, dns, [host, ...rest]);
      else setImmediate(rest.at(-1) as (error: Error) => void, notFound(host));
    },
  });
  Object.assign(dns.promises, {
    lookup: (host: string, options: dns.LookupOptions) =>
      needsNoQuery(host) ? lookupAsync(host, options) : Promise.reject(notFound(host)),
  });
  dns.setDefaultResultOrder('ipv4first');
  syncBuiltinESMExports();
}

/** `net.connect` passes its arguments on as one array. */
function destinationOf(args: readonly unknown[]): { host?: string; port?: number } {
  const [first, second] = args.flat();
  if (typeof first === 'object' && first !== null) return first;
  return { port: Number(first), host: typeof second === 'string' ? second : 'localhost' };
}

/**
 * Some tests configure other hosts and ports. After this call, the process resolves only `localhost`, and
 * a connection to anything but the given loopback ports fails before a packet is sent.
 */
export function allowOwnPortsOnly(firstPort: number, count: number): void {
  refuseLookups();
  const { connect } = Socket.prototype;
  Socket.prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
    const { host = 'localhost', port = -1 } = destinationOf(args);
    const isLoopback = host === 'localhost' || host === '127.0.0.1';
    if (isLoopback && port >= firstPort && port < firstPort + count)
      return Reflect.apply(connect, this, args);
    const error = Object.assign(new Error(`${host}:${port} is not a port of this run`), {
      code: 'ECONNREFUSED',
    });
    setImmediate(() => this.destroy(error));
    return this;
  };
}
