import type { WaitingPartition } from '../../clients/kafka/admin/waiting-partitions.ts';
import type { Finding } from './finding.ts';

const MAX_LISTED = 8;

/** Names the replica with the most data for each partition that waits for a leader, and the command that elects it. */
export function waitingFindings(waiting: readonly WaitingPartition[]): Finding[] {
  const findings = waiting.slice(0, MAX_LISTED).map(findingOf);
  if (waiting.length <= MAX_LISTED) return findings;
  // An election among the running brokers would discard records that only a stopped one has.
  const stopped = [...new Set(waiting.flatMap(missingBrokers))].sort((a, b) => a - b);
  const electAll =
    'elect leaders for all of them, and give up any records that those leaders lack, with --all-topic-partitions in place of --topic and --partition';
  return findings.concat({
    check: 'partitions',
    verdict: 'problem',
    message: `${waiting.length - MAX_LISTED} more partitions have no leader`,
    remedy:
      stopped.length > 0
        ? `start broker ${stopped.join(' and ')}, which may have more data, and run doctor again; if that is not possible, ${electAll}`
        : electAll,
  });
}

function missingBrokers({ lostOn, isIsrStopped, unknown }: WaitingPartition): readonly number[] {
  return isIsrStopped ? [lostOn, ...unknown] : unknown;
}

function findingOf(waiting: WaitingPartition): Finding {
  const { topic, partition, lostOn, isIsrStopped, best, preferredByApache, command } = waiting;
  const reason = isIsrStopped
    ? 'none of its in-sync replicas is running'
    : `its in-sync replica on broker ${lostOn} may have lost records`;
  const facts = [`${topic}-${partition} has no leader: ${reason}`];
  const missing = missingBrokers(waiting);
  const remedies =
    missing.length > 0 ? [`start broker ${missing.join(' and ')}, which may have more data`] : [];
  if (!isIsrStopped) {
    remedies.push(
      'after a power failure, the controller elects a leader once min.insync.replicas replicas have been running for streamkeeper.replica.recovery.wait.ms, unless that is -1',
      `after a disk failure, restart broker ${lostOn} with its disk, if that can be repaired or mounted`,
    );
    if (best === null)
      remedies.push(
        'to continue without the lost records, set unclean.leader.election.enable=true for the topic until it has a leader',
      );
  }
  if (preferredByApache.length > 0)
    remedies.push(
      `if the controller is Apache's, stop broker ${preferredByApache.join(' and ')} before an election`,
    );
  if (best !== null) {
    facts.push(`broker ${best.brokerId} has the most data, up to offset ${best.endOffset}`);
    remedies.push(`to elect broker ${best.brokerId} and give up any later records, run ${command}`);
  }
  return { check: 'partitions', verdict: 'problem', message: facts.join('; '), remedy: remedies.join('; ') };
}
