import { BadValue } from '../../base/bad-value.ts';
import { ErrorCode } from '../../wire/zookeeper/errors.ts';
import { OpCode, Perms } from '../../wire/zookeeper/op-codes.ts';
import type { ReconfigRequest } from '../../wire/zookeeper/protocol.ts';
import { addressClash, isServerId, type PeerSpec, parsePeer } from '../election/peer-spec.ts';
import { parseQuorumConfig } from '../election/quorum-config.ts';
import { QuorumConfigError, type QuorumVerifier, quorumVerifierOf } from '../election/quorum-verifier.ts';
import { changedStat } from '../tree/packed/data-node.ts';
import { CONFIG_PATH } from '../tree/path.ts';
import type { Checked, WriteContext } from './check-write.ts';

/** The leader's view of the ensemble, used to validate a reconfiguration. */
export interface EnsembleView {
  /** The last committed configuration. */
  readonly config: QuorumVerifier;
  /** The last proposed configuration. */
  readonly lastSeenConfig: QuorumVerifier;
  /** Whether one participant alone would be a standalone server. */
  readonly standaloneEnabled: boolean;
  /** Whether the servers that are connected and up to date, this one included, are a quorum of that configuration. */
  isQuorumSynced(config: QuorumVerifier): boolean;
}

/** An invalid configuration. `code` is returned to the client. */
class Refusal extends Error {
  override name = 'Refusal';
  readonly code: ErrorCode;

  constructor(code: ErrorCode) {
    super(`refused with ${code}`);
    this.code = code;
  }
}

/**
 * Validates a reconfiguration, in the same order as PrepRequestProcessor of 3.9.5. `ensemble` is undefined on
 * a standalone server.
 */
export function checkReconfig(
  context: WriteContext,
  request: ReconfigRequest,
  ensemble: EnsembleView | undefined,
): Checked {
  const sessionError = context.checkSession(false);
  if (sessionError !== ErrorCode.OK) return sessionError;
  if (ensemble === undefined) return ErrorCode.UNIMPLEMENTED;
  const { config, lastSeenConfig } = ensemble;
  if (lastSeenConfig.version !== config.version) return ErrorCode.RECONFIGINPROGRESS;
  if (request.curConfigId !== -1 && request.curConfigId !== lastSeenConfig.version)
    return ErrorCode.BADVERSION;
  const node = context.changes.get(CONFIG_PATH);
  const isAllowed = node === undefined || context.access.permits(node.acl, Perms.WRITE, context.identities);
  // Unlike Apache's server, this server limits server ids. An unauthorized client still gets NOAUTH first, as
  // it would from Apache.
  if (namesOf(request).some((id) => /^\d+$/.test(id) && !isServerId(id))) {
    return isAllowed ? ErrorCode.BADARGUMENTS : ErrorCode.NOAUTH;
  }
  let next: QuorumVerifier;
  try {
    next = nextConfig(request, lastSeenConfig, ensemble).withVersion(context.zxid);
  } catch (error) {
    if (error instanceof Refusal) return error.code;
    if (error instanceof QuorumConfigError || error instanceof BadValue) return ErrorCode.BADARGUMENTS;
    throw error;
  }
  if (next.participants.size < (ensemble.standaloneEnabled ? 2 : 1)) return ErrorCode.BADARGUMENTS;
  if (!ensemble.isQuorumSynced(next)) return ErrorCode.NEWCONFIGNOQUORUM;

  if (node === undefined) return ErrorCode.NONODE;
  if (!isAllowed) return ErrorCode.NOAUTH;
  const data = Buffer.from(next.toText());
  const stat = changedStat(node.stat, { version: -1, mtime: context.timeMs, mzxid: context.zxid });
  context.changes.update(context.zxid, node, { stat, data });
  return { type: OpCode.reconfig, txn: { path: CONFIG_PATH, data, version: -1 } };
}

/** The server ids in the joining servers or the new member list. */
function namesOf({ joiningServers, newMembers }: ReconfigRequest): string[] {
  const text = newMembers ?? joiningServers ?? '';
  return [...text.matchAll(/\bserver\.([^=:\s]+)/g)].map(([, id = '']) => id);
}

function nextConfig(
  request: ReconfigRequest,
  last: QuorumVerifier,
  { standaloneEnabled }: EnsembleView,
): QuorumVerifier {
  if (request.newMembers === null) return incremented(request, last);
  const next = parseQuorumConfig(request.newMembers.replaceAll(',', '\n'), 'new members');
  const { participants, observers } = next;
  // Apache's configuration parser throws in these cases, which clients see as MARSHALLINGERROR.
  const isImpossible =
    participants.size === 0
      ? observers.size > 0 || !standaloneEnabled
      : participants.size === 1 && standaloneEnabled && observers.size > 0;
  if (isImpossible) throw new Refusal(ErrorCode.MARSHALLINGERROR);
  return next;
}

/**
 * Applies an incremental reconfiguration: removals, then additions and changes. Only for majority quorums,
 * because new servers have no group.
 */
function incremented(request: ReconfigRequest, last: QuorumVerifier): QuorumVerifier {
  if (last.isHierarchical) throw new Refusal(ErrorCode.BADARGUMENTS);
  const peers = new Map(last.members);
  for (const id of listed(request.leavingServers)) {
    if (!/^[+-]?\d+$/.test(id)) throw new Refusal(ErrorCode.MARSHALLINGERROR);
    peers.delete(Number(id));
  }
  for (const joining of listed(request.joiningServers)) {
    const peer = joiner(joining);
    for (const other of peers.values()) {
      if (other.id !== peer.id && addressClash(peer, other) !== undefined) {
        throw new Refusal(ErrorCode.BADARGUMENTS);
      }
    }
    peers.set(peer.id, peer);
  }
  return quorumVerifierOf({ version: 0, peers: peers.values() });
}

function joiner(text: string): PeerSpec {
  const [key, value, ...more] = listed(text, '=');
  if (key === undefined || value === undefined || more.length > 0) throw new Refusal(ErrorCode.BADARGUMENTS);
  const id = key.slice(key.lastIndexOf('.') + 1);
  if (!/^\d+$/.test(id)) throw new Refusal(ErrorCode.MARSHALLINGERROR);
  const peer = parsePeer(Number(id), value);
  if (peer.client === undefined) throw new Refusal(ErrorCode.BADARGUMENTS);
  return peer;
}

/** Like StringUtils.split: trims each part and drops empty ones. */
function listed(text: string | null, separator = ','): string[] {
  return (text ?? '')
    .split(separator)
    .map((part) => part.trim())
    .filter((part) => part !== '');
}
