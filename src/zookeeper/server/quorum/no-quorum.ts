import { addressOf, isLoopback } from '../../../base/address.ts';
import { electionAddressesOf } from '../../election/peer-spec.ts';
import type { QuorumVerifier } from '../../election/quorum-verifier.ts';
import type { ElectionPort } from './election-port.ts';

/** Describes a member's connections to the other voters, and the likely remedy for an election that does not end. */
export function explainNoQuorum(ownId: number, config: QuorumVerifier, port: ElectionPort): string {
  const others = [...config.participants]
    .filter(([id]) => id !== ownId)
    .map(([id, peer]) => ({ id, addresses: electionAddressesOf(peer) }));
  const sentences = [
    `Server ${ownId} listens for elections on ${port.bound.map(addressOf).join(', ')}`,
    ...others.map(
      ({ id, addresses }) =>
        `Server ${id} at ${addresses.map(addressOf).join('|')}: ${port.describeConnection(id)}`,
    ),
  ];
  const mayBeRemote = others.some(({ addresses }) => addresses.some(({ host }) => !isLoopback(host)));
  if (mayBeRemote && port.bound.every(({ host }) => isLoopback(host))) {
    sentences.push(
      `Other machines cannot reach a loopback address: correct the host in server.${ownId} or its line in the hosts file, ` +
        'or set quorumListenOnAllIPs=true',
    );
  }
  sentences.push(
    'Check that a majority of the voters is running with the same server.N lines, that their names resolve, ' +
      'and that no firewall blocks their quorum and election ports',
  );
  return sentences.join('. ');
}
