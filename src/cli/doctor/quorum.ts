import type { ZooKeeperSecurity } from '../../clients/zookeeper/core/security.ts';
import {
  parseMonitor,
  parseServer,
  type ServerFacts,
} from '../../clients/zookeeper/four-letter-responses.ts';
import { fourLetterWord } from '../../clients/zookeeper/four-letter-word.ts';
import type { Env } from '../../env/env.ts';
import { type Address, reach } from './addresses.ts';
import type { Finding } from './finding.ts';

/** The status reported by one ZooKeeper server. */
export interface ServerStatus {
  readonly name: string;
  /** Undefined if the server does not respond or is not serving. */
  readonly facts: ServerFacts | undefined;
  /** The reason why `facts` is missing. */
  readonly trouble: Finding | undefined;
  /** The leader's count of in-sync followers. */
  readonly syncedFollowers: number | undefined;
  readonly followers: number | undefined;
  /** How often the server's tree digest has differed from that in a transaction, since it started. */
  readonly digestMismatches?: number | undefined;
}

export async function queryServers(
  env: Env,
  servers: readonly Address[],
  security: ZooKeeperSecurity = {},
): Promise<ServerStatus[]> {
  return Promise.all(servers.map((server) => queryServer(env, server, security)));
}

async function queryServer(env: Env, server: Address, security: ZooKeeperSecurity): Promise<ServerStatus> {
  const name = `${server.host}:${server.port}`;
  const without = (
    message: string,
    remedy: string,
    verdict: 'problem' | 'unknown' = 'problem',
  ): ServerStatus => ({
    name,
    facts: undefined,
    trouble: { check: 'quorum', verdict, message: `ZooKeeper ${name}: ${message}`, remedy },
    syncedFollowers: undefined,
    followers: undefined,
  });
  const unreachable = await reach(env, server);
  if (unreachable !== undefined) return without(unreachable.reason, unreachable.remedy);
  let refusal: string | undefined;
  const response = await fourLetterWord(env, server.host, server.port, 'srvr', security, ({ message }) => {
    refusal = message;
  });
  if (response === undefined && refusal !== undefined)
    return without(
      `TLS handshake failed: ${refusal}`,
      'check the port, and the stores in --zookeeper-config',
    );
  if (response === undefined)
    return without(
      'accepts connections but does not respond',
      'check that it is a ZooKeeper server; a TLS port needs --zookeeper-config',
    );
  const facts = parseServer(response);
  if (facts === undefined) {
    if (response.includes('whitelist')) {
      const remedy = 'allow srvr and mntr in 4lw.commands.whitelist of its zoo.cfg';
      return without('does not allow the srvr command', remedy, 'unknown');
    }
    return without(
      `is not serving requests: ${response.trim()}`,
      'it has no quorum. If a majority of the servers is running, its log names those that it cannot reach: check the ' +
        "server.N lines, firewalls, and that no hosts file maps a server's name to 127.0.1.1. Otherwise start the other servers of the ensemble",
    );
  }
  const monitor = parseMonitor(await fourLetterWord(env, server.host, server.port, 'mntr', security));
  const number = (key: string) => (monitor.has(key) ? Number(monitor.get(key)) : undefined);
  return {
    name,
    facts,
    trouble: undefined,
    syncedFollowers: number('zk_synced_followers'),
    followers: followersIn(number),
    digestMismatches: number('zk_digest_mismatches_count'),
  };
}

/**
 * Counts the connected voting followers: all learners minus the synced observers and non-voting followers.
 */
function followersIn(number: (key: string) => number | undefined): number | undefined {
  const learners = number('zk_learners');
  if (learners === undefined) return undefined;
  const others = (number('zk_synced_observers') ?? 0) + (number('zk_synced_non_voting_followers') ?? 0);
  return learners - others;
}

/** Checks that the servers form one working ensemble. */
export function checkQuorum(statuses: readonly ServerStatus[]): Finding[] {
  const findings = statuses.flatMap(({ trouble }) => (trouble === undefined ? [] : [trouble]));
  const serving = statuses.filter(({ facts }) => facts !== undefined);
  const modes = serving.map(({ facts }) => facts?.mode);
  const problem = (message: string, remedy: string): Finding => ({
    check: 'quorum',
    verdict: 'problem',
    message,
    remedy,
  });
  if (statuses.length > 1 && modes.includes('standalone')) {
    const alone = serving.filter(({ facts }) => facts?.mode === 'standalone').map(({ name }) => name);
    findings.push(
      problem(
        `${alone.join(', ')} run${alone.length === 1 ? 's' : ''} standalone: not part of one ensemble`,
        'give all servers the same server.N lines in zoo.cfg and a unique myid, and restart them',
      ),
    );
    return findings;
  }
  const leaders = serving.filter(({ facts }) => facts?.mode === 'leader');
  if (
    serving.length > 0 &&
    leaders.length === 0 &&
    statuses.length > 1 &&
    serving.length === statuses.length
  ) {
    findings.push(
      problem('no server is the leader', 'an election may be in progress: retry, then check the server logs'),
    );
  }
  if (leaders.length > 1) {
    const names = leaders.map(({ name }) => name).join(' and ');
    findings.push(
      problem(
        `${names} are both leaders: they belong to different ensembles`,
        'correct --zookeeper or the zoo.cfg',
      ),
    );
  }
  findings.push(...leaders.flatMap((leader) => followersOf(leader)));
  if (leaders.length <= 1)
    findings.push(...differentNodeCounts(serving), ...serving.flatMap(differentDigests));
  if (findings.length === 0) findings.push({ check: 'quorum', verdict: 'ok', message: summary(serving) });
  return [...findings, ...evenEnsemble(statuses)];
}

function followersOf({ name, syncedFollowers, followers }: ServerStatus): Finding[] {
  if (syncedFollowers === undefined || followers === undefined || syncedFollowers >= followers) return [];
  const remedy = 'they are catching up or too slow: check their disks and zk_pending_syncs in mntr';
  const message = `${followers - syncedFollowers} of ${followers} followers of ${name} are not in sync`;
  return [{ check: 'quorum', verdict: 'warning', message, remedy }];
}

const RESYNCHRONIZE =
  "back up every server's data and compare the znodes. If the leader's are correct, stop each server that differs, " +
  'move its version-2 directories aside and start it again, one server at a time. Otherwise restore all servers from ' +
  'the correct one: see docs/operations/zookeeper-data.md';

/** Servers at one zxid must have the same znodes. This check needs only `srvr`, which is allowed by default. */
function differentNodeCounts(serving: readonly ServerStatus[]): Finding[] {
  const zxids = new Set(serving.map(({ facts }) => facts?.zxid));
  return [...zxids].flatMap((zxid): Finding[] => {
    const atZxid = serving.filter(({ facts }) => facts?.zxid === zxid);
    if (new Set(atZxid.map(({ facts }) => facts?.nodes)).size === 1) return [];
    const counts = atZxid.map(({ name, facts }) => `${name} has ${facts?.nodes} znodes`);
    const message = `the trees differ at zxid ${zxid}: ${counts.join(', ')}`;
    // Apache's server can apply a transaction between reading its zxid and counting its znodes.
    return [
      { check: 'quorum', verdict: 'problem', message, remedy: `if a second run agrees, ${RESYNCHRONIZE}` },
    ];
  });
}

/** Only a warning, because the count remains after a snapshot from the leader has corrected the tree. */
function differentDigests({ name, digestMismatches = 0 }: ServerStatus): Finding[] {
  if (digestMismatches === 0) return [];
  const message = `the tree of ${name} has differed from the leader's (digest mismatches: ${digestMismatches})`;
  return [{ check: 'quorum', verdict: 'warning', message, remedy: RESYNCHRONIZE }];
}

function summary(serving: readonly ServerStatus[]): string {
  const texts = serving.map(({ name, facts }) => `${name} ${facts?.mode}`);
  return `ZooKeeper ${serving[0]?.facts?.version ?? ''}: ${texts.join(', ')}`;
}

function evenEnsemble(statuses: readonly ServerStatus[]): Finding[] {
  if (statuses.length < 2 || statuses.length % 2 === 1) return [];
  const message = `${statuses.length} servers tolerate no more failures than ${statuses.length - 1}`;
  return [
    {
      check: 'quorum',
      verdict: 'warning',
      message,
      remedy: 'use an odd number of servers, unless one is an observer',
    },
  ];
}
