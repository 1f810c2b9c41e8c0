import { Admin } from '../../clients/kafka/admin/admin.ts';
import { Cluster } from '../../clients/kafka/cluster/cluster.ts';
import type { ClusterMetadata } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { type ClusterOptions, clusterSettings } from '../../clients/kafka/cluster/cluster-options.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { parseAdminConfig } from '../../clients/kafka/node-config.ts';
import { parseConnectString } from '../../clients/zookeeper/core/connect-string.ts';
import { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import { ZooKeeperError } from '../../clients/zookeeper/core/zookeeper-error.ts';
import { fourLetterWord } from '../../clients/zookeeper/four-letter-word.ts';
import { securityOfSubcommand } from '../common/zookeeper-access.ts';
import { checkAddresses } from '../doctor/addresses.ts';
import { checkBrokers, checkController, checkVersions } from '../doctor/brokers.ts';
import { checkDeletions } from '../doctor/deletions.ts';
import { type Finding, VERDICTS, type Verdict } from '../doctor/finding.ts';
import { checkGroups } from '../doctor/groups.ts';
import { checkInternalTopics } from '../doctor/internal-topics.ts';
import { checkDiskSpace, checkLogDirectories } from '../doctor/log-directories.ts';
import { checkMigration } from '../doctor/migration.ts';
import { checkPartitions } from '../doctor/partitions.ts';
import { checkPlatform } from '../doctor/platform.ts';
import { checkQuorum, queryServers } from '../doctor/quorum.ts';
import { checkReplicaFiles } from '../doctor/replica-files.ts';
import { checkSecurity } from '../doctor/security.ts';
import { checkTimestamps } from '../doctor/timestamps.ts';
import { compareBrokerClocks, compareOwnClock, compareWithZooKeeper } from '../doctor/zookeeper-view.ts';
import { kafkaOpts } from '../tool/client-settings.ts';
import { type ConnectionFlags, clientProperties, printConfigNotes } from './connection.ts';
import { EXIT, type SubcommandContext } from './subcommand.ts';

interface DoctorFlags extends ConnectionFlags {
  readonly zookeeper?: string;
  readonly zookeeperConfig?: string;
  readonly probeClock?: boolean;
}

type Context = SubcommandContext<DoctorFlags>;

/** Timeout per call, after which the missing response is reported as a finding. */
const CALL_LIMIT_MS = 10_000;
const SESSION_MS = 10_000;

/**
 * The `doctor` subcommand. Checks a cluster from the client's side and prints problems with their remedies.
 */
export async function examine(context: Context): Promise<number> {
  const { env, flags, output } = context;
  const { options, notes } = parseAdminConfig(clientProperties(env, flags), kafkaOpts());
  printConfigNotes(output, notes);
  // The findings report connection problems, with their own remedies.
  const onConnectionProblem = (): void => undefined;
  const settings = { ...options, onConnectionProblem, apiTimeoutMs: flags.timeout ?? CALL_LIMIT_MS };
  const findings = await checkAddresses(env, clusterSettings(settings).bootstrap);
  const security = await checkSecurity(env, settings);
  findings.push(...security);
  // After a security problem, skip the broker checks, which would only time out.
  const isShutOut = security.some(({ verdict }) => verdict === 'problem');
  const metadata = isShutOut ? undefined : await metadataOf(context, settings);
  const known = metadata instanceof KafkaError ? undefined : metadata;
  if (metadata instanceof KafkaError) findings.push(noResponseFinding(metadata));
  if (known !== undefined) findings.push(...(await examineKafka(context, settings, known)));
  findings.push(...(await examineZooKeeper(context, known)));
  findings.push(...(await checkPlatform()));
  return report(context, findings);
}

function noResponseFinding(error: KafkaError): Finding {
  return {
    check: 'brokers',
    verdict: 'problem',
    message: `no broker responds: ${error.message}`,
    remedy: 'start the brokers, or correct --bootstrap-server',
  };
}

async function metadataOf({ env }: Context, options: ClusterOptions): Promise<ClusterMetadata | KafkaError> {
  const cluster = new Cluster(env, options);
  try {
    return await cluster.retry(() => cluster.refresh());
  } catch (error) {
    if (error instanceof KafkaError) return error;
    throw error;
  } finally {
    cluster.close();
  }
}

async function examineKafka(
  { env }: Context,
  options: ClusterOptions,
  metadata: ClusterMetadata,
): Promise<Finding[]> {
  const { bootstrap } = clusterSettings(options);
  const findings = await checkBrokers(env, options, bootstrap, metadata);
  const areReachable = findings.every(({ verdict }) => verdict !== 'problem');
  findings.push(checkController(metadata));
  const parts = [
    () => checkVersions(env, options, metadata),
    async () => {
      await using admin = new Admin(env, options);
      const brokerIds = [...metadata.brokers.keys()];
      return [
        ...(areReachable ? await checkLogDirectories(admin, brokerIds) : []),
        ...(areReachable ? await checkDiskSpace(admin, brokerIds) : []),
        ...(areReachable ? await checkReplicaFiles(admin, brokerIds) : []),
        ...(await checkPartitions(admin, brokerIds)),
        ...(await checkInternalTopics(admin, brokerIds)),
        ...(areReachable ? await checkDeletions(admin) : []),
        ...(areReachable ? await checkTimestamps(admin, env.clock.nowMs()) : []),
        ...(areReachable ? await checkGroups(admin) : []),
        ...(areReachable ? await checkMigration(admin, brokerIds) : []),
      ];
    },
  ];
  for (const part of parts) {
    try {
      findings.push(...(await part()));
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      findings.push({ check: 'partitions', verdict: 'unknown', message: error.message });
    }
  }
  return findings;
}

async function examineZooKeeper(context: Context, metadata: ClusterMetadata | undefined): Promise<Finding[]> {
  const { env, flags } = context;
  const connectString = flags.zookeeper ?? process.env['ZOOKEEPER_CONNECT'];
  if (connectString === undefined) {
    const message = 'quorum and clocks were not checked';
    return [{ check: 'quorum', verdict: 'unknown', message, remedy: 'specify --zookeeper host:port,...' }];
  }
  const { servers } = parseConnectString(connectString);
  const security = await securityOfSubcommand(env, flags.zookeeperConfig);
  const statuses = await queryServers(env, servers, security);
  const findings = checkQuorum(statuses);
  if (statuses.every(({ facts, trouble }) => facts === undefined && trouble?.verdict === 'problem'))
    return findings;
  const connectedAtMs = env.clock.nowMs();
  let client: ZooKeeperClient | undefined;
  try {
    client = await ZooKeeperClient.connect(env, {
      connectString,
      sessionTimeoutMs: SESSION_MS,
      connectTimeoutMs: SESSION_MS,
      security,
    });
    if (metadata !== undefined) findings.push(...(await compareWithZooKeeper(client, metadata)));
    findings.push(...(await compareBrokerClocks(client)));
    // The session is known to be on the queried server only if there is a single server.
    const [first] = servers;
    const cons =
      servers.length === 1 && first !== undefined
        ? ((await fourLetterWord(env, first.host, first.port, 'cons', security)) ?? '')
        : undefined;
    const probe = flags.probeClock === true;
    findings.push(await compareOwnClock(client, env.clock, { connectedAtMs, cons, probe }));
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error;
    const isShutOut = ['AUTHFAILED', 'NOAUTH', 'SESSIONCLOSEDREQUIRESASLAUTH'].includes(error.code);
    const message = `ZooKeeper at ${connectString}: ${error.message}`;
    findings.push({
      check: 'quorum',
      verdict: 'problem',
      message,
      remedy: isShutOut
        ? 'set a JAAS file with a Client section, or a key store, in --zookeeper-config'
        : 'see the findings about its servers',
    });
  } finally {
    await client?.close();
  }
  return findings;
}

const SIGNS: Readonly<Record<Verdict, readonly [sign: string, colour: 'green' | 'dim' | 'yellow' | 'red']>> =
  {
    ok: ['ok', 'green'],
    unknown: ['?', 'dim'],
    warning: ['warning', 'yellow'],
    problem: ['PROBLEM', 'red'],
  };

function report({ output }: Context, findings: readonly Finding[]): number {
  const count = (verdict: Verdict) => findings.filter((finding) => finding.verdict === verdict).length;
  const counts = Object.fromEntries(VERDICTS.map((verdict) => [verdict, count(verdict)]));
  const ok = count('problem') === 0;
  output.result({ ok, counts, findings }, () => {
    for (const { check, verdict, message, remedy } of findings) {
      const [sign, colour] = SIGNS[verdict];
      output.line(`${output.style(colour, sign.padEnd(8))} ${check.padEnd(10)} ${message}`);
      if (remedy !== undefined) output.line(`${' '.repeat(20)}-> ${remedy}`);
    }
    const warnings = count('warning');
    const counted = (number: number, what: string) => `${number} ${what}${number === 1 ? '' : 's'}`;
    const summary = ok ? 'nothing is wrong' : counted(count('problem'), 'problem');
    output.line(`\n${summary}${warnings > 0 ? `, ${counted(warnings, 'warning')}` : ''}`);
  });
  return ok ? EXIT.ok : EXIT.failed;
}
