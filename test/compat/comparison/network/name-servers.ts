import { createSocket } from 'node:dgram';
import { isIPv6 } from 'node:net';

const HEADER_BYTES = 12;
const TTL_SECONDS = 5;
const TYPE = { A: 1, PTR: 12, AAAA: 28 };
const RCODE = { NOERROR: 0, SERVFAIL: 2, NXDOMAIN: 3 };

function bytesOf(address: string): number[] {
  if (!isIPv6(address)) return address.split('.').map(Number);
  const [head = '', tail = ''] = address
    .split('::')
    .map((half) => half.replace(/(\w+):?/g, (_, group: string) => group.padStart(4, '0')));
  return [...Buffer.from(head + tail.padStart(32 - head.length, '0'), 'hex')];
}

/** DNS servers with the same records: an address for each name, and the reverse record of each IPv4 address. */
export class NameServers {
  readonly addresses = new Map<string, string>();
  state: 'working' | 'first is down' | 'failing' = 'working';

  constructor(ownAddresses: readonly string[]) {
    for (const [index, address] of ownAddresses.entries()) {
      const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4', (query, from) => {
        if (index > 0 || this.state !== 'first is down')
          socket.send(this.respond(query), from.port, from.address);
      });
      socket.bind(53, address);
    }
  }

  private respond(query: Buffer): Buffer {
    const labels: string[] = [];
    let at = HEADER_BYTES;
    for (; query.readUInt8(at) > 0; at += query.readUInt8(at) + 1)
      labels.push(query.toString('latin1', at + 1, at + 1 + query.readUInt8(at)));
    const isFailing = this.state === 'failing';
    const record = isFailing ? undefined : this.find(labels.join('.'));
    const error = isFailing ? RCODE.SERVFAIL : RCODE.NXDOMAIN;
    const answers =
      record?.type === query.readUInt16BE(at + 1)
        ? [
            [
              0xc0,
              HEADER_BYTES,
              0,
              record.type,
              0,
              1,
              0,
              0,
              0,
              TTL_SECONDS,
              0,
              record.data.length,
              ...record.data,
            ],
          ]
        : [];
    const flags = [0x85, 0x80 | (record === undefined ? error : RCODE.NOERROR)];
    const counts = [0, 1, 0, answers.length, 0, 0, 0, 0];
    const [id, question] = [query.subarray(0, 2), query.subarray(HEADER_BYTES, at + 5)];
    return Buffer.from([...id, ...flags, ...counts, ...question, ...answers.flat()]);
  }

  private find(wanted: string): { type: number; data: number[] } | undefined {
    for (const [name, address] of this.addresses) {
      if (wanted === name) return { type: isIPv6(address) ? TYPE.AAAA : TYPE.A, data: bytesOf(address) };
      if (wanted === `${bytesOf(address).reverse().join('.')}.in-addr.arpa`)
        return {
          type: TYPE.PTR,
          data: `${name}.`.split('.').flatMap((label) => [label.length, ...Buffer.from(label)]),
        };
    }
    return undefined;
  }
}
