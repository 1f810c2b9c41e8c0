import { referToPartitions } from '../../../../api/lab-display.ts';
import type { LabPartition, LabWait } from '../../../../api/lab-picture.ts';
import { texts } from '../../../common/language.ts';
import { Text } from '../../../ui/text.tsx';

type Cause = LabWait['cause'];
type Sentence<Of extends Cause> = (wait: Extract<LabWait, { cause: Of }>) => string;

const seconds = (ms: number): number => Math.ceil(ms / 1000);

const sentences = texts<{ [Of in Cause]: [Sentence<Of>, Sentence<Of>] }>({
  noQuorum: [
    ({ available, required }) =>
      `ZooKeeper has no quorum: it needs ${required} connected voters, and has ${available}.`,
    ({ available, required }) =>
      `ZooKeeper 没有多数派：需要 ${required} 台互通的投票服务器，现有 ${available} 台。`,
  ],
  election: [() => 'ZooKeeper is electing a leader.', () => 'ZooKeeper 正在选举 Leader。'],
  syncLimit: [
    ({ server }) =>
      `ZooKeeper's leader, server ${server}, is unreachable. The others elect a new one after syncLimit.`,
    ({ server }) =>
      `ZooKeeper 的 Leader（服务器 ${server}）无法访问。超过 syncLimit 后，其他服务器会重新选举。`,
  ],
  noController: [
    () => 'No controller is available to change the leader or the ISR.',
    () => '没有可用的控制器来变更 Leader 或 ISR。',
  ],
  noLeader: [
    ({ isr }) =>
      `Reads and writes wait for a leader${isr.length === 0 ? '' : ` from the ISR [${isr.join(', ')}]`}.`,
    ({ isr }) => `读写正在等待${isr.length === 0 ? '' : `从 ISR [${isr.join(', ')}] 中`}选出 Leader。`,
  ],
  leaderSession: [
    ({ broker }) =>
      `Broker ${broker} does not respond, but stays leader until its ZooKeeper session expires.`,
    ({ broker }) => `Broker ${broker} 没有响应，但在其 ZooKeeper 会话过期之前仍是 Leader。`,
  ],
  leaderIsolated: [
    ({ broker }) =>
      `No follower reaches broker ${broker}, which stays leader until its ZooKeeper session expires.`,
    ({ broker }) => `Follower 无法访问 Broker ${broker}，但在其 ZooKeeper 会话过期之前，它仍是 Leader。`,
  ],
  oldLeader: [
    ({ broker }) => `Requests to the old leader, broker ${broker}, wait until they time out.`,
    ({ broker }) => `发往旧 Leader（Broker ${broker}）的请求会一直等到超时。`,
  ],
  minIsr: [
    ({ inSync, required, replicas }) =>
      `Too few replicas are in sync: the ISR has ${inSync}, but min.insync.replicas requires ${required === replicas ? 'all ' : ''}${required}.`,
    ({ inSync, required, replicas }) =>
      `同步副本不足，无法提交：现有 ${inSync} 个，而 min.insync.replicas 要求${required === replicas ? '全部' : ''} ${required} 个。`,
  ],
  followers: [
    ({ brokers }) =>
      `New records wait for ${brokers.map((id) => `broker ${id}`).join(' and ')} to fetch them or to leave the ISR.`,
    ({ brokers }) => `新消息正在等待 Broker ${brokers.join('、')} 拉取，或等待其被移出 ISR。`,
  ],
  coordinator: [
    () => 'Commits and rebalances wait for __consumer_offsets.',
    () => '提交和再平衡正在等待 __consumer_offsets。',
  ],
  rebalance: [
    ({ members }) =>
      members.length === 0
        ? 'The members wait for their partitions.'
        : `The rebalance waits for ${members.join(', ')} to rejoin.`,
    ({ members }) =>
      members.length === 0 ? '成员正在等待分配分区。' : `再平衡正在等待 ${members.join('、')} 重新加入。`,
  ],
  memberSession: [
    ({ member, remainingMs }) =>
      `${member} sends no heartbeats, but stays a member until its session expires in ${seconds(remainingMs)} s.`,
    ({ member, remainingMs }) =>
      `${member} 没有发送心跳，但在会话过期（${seconds(remainingMs)} 秒后）之前仍是成员。`,
  ],
});

const t = texts({
  seePartitions: [
    (names: readonly string[]) => `See ${names.join(' and ')} for the cause of the wait.`,
    (names: readonly string[]) => `等待的原因见 ${names.join('、')}。`,
  ],
});

interface Props {
  readonly waits: readonly LabWait[];
  /** The partitions in the picture, whose sentences are not repeated. */
  readonly partitions?: readonly LabPartition[];
}

/** Says why the enclosing part of the picture waits. */
export function Waits({ waits, partitions = [] }: Props) {
  if (waits.length === 0) return null;
  const { remaining, partitionNames } = referToPartitions(waits, partitions);
  const shown = remaining.map((wait) => (sentences[wait.cause] as Sentence<Cause>)(wait));
  if (partitionNames.length > 0) shown.push(t.seePartitions(partitionNames));
  return (
    <p class="warn lab-wait">
      <Text>{shown.join(' ')}</Text>
    </p>
  );
}
