import { describeEvent } from '../../../../events/describe.ts';
import type { ClusterEvent, EventServer, ZooKeeperRole } from '../../../../events/event.ts';

type Of<Type extends ClusterEvent['type']> = Extract<ClusterEvent, { type: Type }>;

/** `@` stands for the broker that the cause is about. Null if the sentence needs no reason. */
const REASONS: Readonly<Record<ClusterEvent['cause'], string | null>> = {
  unknown: null,
  user: null,
  requested: null,
  'first-observation': null,
  'controller-elected': null,
  'new-session': null,
  timeout: null,
  forced: null,
  startup: '服务器启动',
  shutdown: '正常关闭',
  killed: '进程被杀死',
  unreachable: '无法连接',
  'own-vote': '每台服务器先投票给自己',
  'higher-epoch': '该服务器的 epoch 更高',
  'higher-zxid': '该服务器的 zxid 更大',
  'higher-id': '该服务器的 zxid 相同而 ID 更大',
  'newer-round': '新一轮选举已开始',
  election: '选举结束',
  'leader-lost': '与 Leader 失去联系',
  'quorum-lost': '失去多数派',
  'stepped-down': 'Leader 卸任',
  resync: '需要从 Leader 获取完整快照',
  'no-leader': '未找到 Leader',
  reconfiguration: '集群被重新配置',
  'no-controller': '当时没有控制器',
  'controller-lost': '上一任控制器的 Znode 已被删除',
  'session-expired': '其 ZooKeeper 会话已过期',
  replaced: '它不再拥有 /controller',
  error: '发生错误，详见其日志',
  'controlled-shutdown': '@ 受控关闭',
  'session-ended': '其 ZooKeeper 会话未经受控关闭即结束',
  restarted: '它以新的 ZooKeeper 会话重新注册',
  'new-partition': '这是新分区',
  'broker-lost': '@ 离开了集群',
  'broker-restarted': '@ 已重启，可能丢失了消息',
  'log-dir-failed': '@ 的日志目录发生故障',
  'replica-returned': '@ 上的副本恢复可用',
  preferred: '首选 Leader 选举',
  reassignment: '分区重新分配',
  unclean: '没有可用的同步副本（非同步副本选举，可能丢失消息）',
  lagging: '@ 未在 replica.lag.time.max.ms 内追上',
  'caught-up': '@ 已追上 Leader',
  'topic-deletion': '主题正在删除',
  diverged: '其日志与 Leader 的日志出现分歧',
  'ahead-of-leader': '其日志比 Leader 的日志更长',
  'behind-log-start': 'Leader 已删除它所需的消息',
  'high-watermark': '高水位之上的消息可能不在 Leader 上',
  'member-joined': '有成员加入',
  'member-left': '有成员离开',
  'member-timed-out': '有成员超时',
  'member-rejoined': '有成员重新加入',
  'subscription-changed': '订阅发生变化',
  'partitions-changed': '所订阅主题的分区发生变化',
  'write-failed': '其分配方案未能写入 __consumer_offsets',
  'max-size': '其成员数超过 group.max.size',
  expired: '已过期',
};

/** The fixed reasons that Streamkeeper's clients send. Any other reason is quoted as the client wrote it. */
const CLIENT_REASONS: ReadonlyMap<string, string> = new Map([
  ['the consumer has started', '消费者已启动'],
  ['the consumer is closed', '消费者已关闭'],
  ['the consumer has unsubscribed', '消费者已取消订阅'],
  ['the subscription has changed', '订阅发生变化'],
  ['partitions of the topics have changed', '主题的分区发生变化'],
  ['partitions were revoked', '分区已被收回'],
  ['the group is rebalancing', '消费组正在再平衡'],
  ['the group has partitions that no member reads', '消费组中有分区没有成员读取'],
  ['the assignment has topics that are not subscribed to', '分配方案包含未订阅的主题'],
  ['the coordinator rejected this member', '协调器拒绝了该成员'],
  ['requested by the application', '应用程序主动请求'],
  ['member was removed by an admin', '成员被管理员移除'],
]);

const ROLES: Readonly<Record<ZooKeeperRole, string>> = {
  looking: '正在寻找 Leader',
  leader: '成为 Leader',
  follower: '成为 Follower',
  observer: '成为 Observer',
  standalone: '以单机模式提供服务',
  'read-only': '以只读模式提供服务',
};

const ACTIONS: Readonly<Record<Exclude<Of<'lab-action'>['action'], 'skip'>, string>> = {
  kill: '杀死',
  restart: '重启',
  pause: '暂停',
  resume: '恢复',
  isolate: '隔离',
  heal: '重新连通',
  'add-consumer': '添加',
  'remove-consumer': '移除',
  'kill-consumer': '杀死',
};

/** The Chinese form of {@link describeEvent}, without the `detail` that a server has written in English. */
export function describeInChinese(event: ClusterEvent): string {
  const broker = 'broker' in event && event.broker !== null ? `Broker ${event.broker}` : '某个 Broker';
  const reason = event.type === 'server-started' ? null : REASONS[event.cause]?.replace('@', broker);
  const text = serverSentence(event) ?? topicSentence(event) ?? groupSentence(event);
  return text === undefined ? describeEvent(event) : `${text}${reason ? `，原因：${reason}` : ''}。`;
}

function serverSentence(event: ClusterEvent): string | undefined {
  const server = nameOf(event.server);
  switch (event.type) {
    case 'lab-action':
      if (event.action === 'skip') return `你快进了 ${event.ms / 1000} 秒`;
      return `你${ACTIONS[event.action]}了 ${'target' in event ? nameOf(event.target) : event.consumer}`;
    case 'server-started':
      return `${server} 已启动`;
    case 'server-stopped':
      return `${server} 已停止`;
    case 'vote-changed':
      return `${server} 在第 ${event.round} 轮投票给服务器 ${event.candidate}（epoch ${event.epoch}，zxid ${event.zxid}）`;
    case 'role-changed':
      return `${server} ${roleText(event)}`;
    case 'session-expired':
      return `会话${event.sessionId === null ? '' : ` ${event.sessionId} `}${event.cause === 'forced' ? '被测试工具强制过期' : `因 ${event.timeoutMs} 毫秒没有心跳而过期`}，它有 ${event.ephemeralCount} 个临时节点${aside(event.ephemerals)}`;
    case 'controller-elected':
      return `Broker ${event.controller} 成为控制器${aside([event.controllerEpoch >= 0 && `epoch ${event.controllerEpoch}`])}`;
    case 'controller-resigned':
      return `Broker ${event.controller} 不再担任控制器`;
    case 'state-loaded':
      return `已加载集群状态，Broker 为 ${list(event.brokers)}`;
    case 'broker-registered':
      return `Broker ${event.broker} 加入了集群`;
    case 'broker-stopping':
      return `Broker ${event.broker} 开始关闭`;
    case 'broker-lost':
      return `Broker ${event.broker} 离开了集群`;
    default:
      return undefined;
  }
}

function topicSentence(event: ClusterEvent): string | undefined {
  const name = 'partition' in event ? `${event.topic}-${event.partition}` : '';
  switch (event.type) {
    case 'topic-created':
      return `主题 ${event.topic} 已创建，有 ${event.partitionCount} 个分区`;
    case 'topic-deleted':
      return `主题 ${event.topic} 已删除`;
    case 'topic-loaded':
      return `已加载主题 ${event.topic} 的 ${event.partitions.length} 个分区`;
    case 'leader-changed':
      if (event.leader === null) return `${name} 已离线，ISR 为 ${list(event.isr)}`;
      return `${name} 的 Leader ${event.previousLeader === null ? '' : `从 Broker ${event.previousLeader} `}变为 Broker ${event.leader}，ISR 为 ${list(event.isr)}`;
    case 'isr-changed':
      return `${name} 的 ISR 从 ${list(event.previousIsr)} 变为 ${list(event.isr)}`;
    case 'replicas-changed':
      return `${name} 的副本变为 ${list(event.replicas)}`;
    case 'log-truncated':
      return event.cause === 'behind-log-start'
        ? `${nameOf(event.server)} 删除了 ${name} 止于偏移量 ${event.fromOffset} 的日志，并从 ${event.toOffset} 重新开始`
        : `${nameOf(event.server)} 将 ${name} 从偏移量 ${event.fromOffset} 截断到 ${event.toOffset}`;
    default:
      return undefined;
  }
}

function groupSentence(event: ClusterEvent): string | undefined {
  if (!('group' in event)) return undefined;
  const group = `消费组“${event.group}”`;
  if (event.type === 'group-deleted') return `${group}已删除`;
  if (event.type === 'member-replaced')
    return `${group}的静态成员 ${event.memberId} 取代了 ${event.previousMemberId}`;
  if (event.type === 'rebalance-started')
    return `${group}开始再平衡${aside([event.memberId, clientReasonText(event)])}`;
  const members = `有 ${event.members.length + (event.omittedMembers ?? 0)} 个成员`;
  if (event.type === 'group-loaded') return `${group}${members}`;
  const { generation, durationMs, moved, omittedMoves = 0, movesUnknown } = event;
  const facts = [generation >= 0 && `第 ${generation} 代`, durationMs !== undefined && `${durationMs} 毫秒`];
  const moves = movesUnknown ? '迁移的分区未知' : `迁移了 ${moved.length + omittedMoves} 个分区`;
  return `${group}完成再平衡${aside(facts)}，${members}，${moves}`;
}

function clientReasonText({ clientReason }: Of<'rebalance-started'>): string | undefined {
  return clientReason && (CLIENT_REASONS.get(clientReason) ?? `客户端给出的原因为“${clientReason}”`);
}

function roleText({ role, leader, epoch }: Of<'role-changed'>): string {
  const ofLeader = leader !== null && role !== 'leader' && `Leader 为服务器 ${leader}`;
  return `${ROLES[role]}${aside([ofLeader, epoch !== null && `epoch ${epoch}`])}`;
}

function aside(parts: readonly (string | false | null | undefined)[]): string {
  const given = parts.filter(Boolean);
  return given.length === 0 ? '' : `（${given.join('，')}）`;
}

const nameOf = ({ kind, id, address }: EventServer): string =>
  `${kind === 'broker' ? 'Broker' : 'ZooKeeper 服务器'} ${address ?? id}`;
const list = (ids: readonly number[]): string => `[${ids.join(', ')}]`;
