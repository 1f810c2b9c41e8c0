import { shortZxid, voteText } from '../../../../api/lab-display.ts';
import type { Election, Findings, LessonId } from '../../../../api/lessons.ts';
import { texts } from '../../../common/language.ts';

/** What happened, in the values that the check found, and the rule behind it. Names in it are users' text. */
export interface Explanation {
  readonly happened: readonly string[];
  readonly table?: { readonly titles: readonly string[]; readonly rows: readonly (readonly string[])[] };
  readonly rule: string;
}

type Of<Id extends LessonId> = Findings[Id];

const t = texts({
  introduced: [
    (records: number) => `The topic payments now has ${records} records.`,
    (records: number) => `主题 payments 现在有 ${records} 条消息。`,
  ],
  introductionTitles: ['Partition|Records|Leader|ISR', '分区|消息数|Leader|ISR'],
  introductionRule: [
    'Producers add records to partitions, brokers replicate them, and groups read them by offset. All controls are now shown. Kill broker 1 and skip the time to see a follower take over, or take the next lesson.',
    '生产者向分区追加消息，Broker 复制消息，消费组按偏移量读取。现在所有控件都已显示。可以杀死 Broker 1 并快进，观察 Follower 如何接替，或者进入下一课。',
  ],
  won: [
    (e: Election, reason: string) =>
      `Server ${e.leader} became the leader of epoch ${e.epoch}, because ${reason}.`,
    (e: Election, reason: string) => `服务器 ${e.leader} 成为 epoch ${e.epoch} 的 Leader，因为${reason}。`,
  ],
  electionRule: [
    'Each server votes for itself, and changes its vote when it hears of a better candidate: by epoch, then by zxid, then by id. A quorum decides, so the leader has every committed write. A server that starts later follows the leader, even if its id is higher.',
    '每台服务器先投票给自己，得知更优的候选者后就改票：先比较 epoch，再比较 zxid，最后比较 ID。结果由多数派决定，所以 Leader 拥有所有已提交的写入。之后启动的服务器即使 ID 更大，也会跟随现有的 Leader。',
  ],
  epochStart: [
    (id: number, zxid: string) =>
      `No write caused that difference. Server ${id} had joined the old leader late, and got a snapshot with the starting zxid of its epoch, ${zxid}.`,
    (id: number, zxid: string) =>
      `这个差别并非来自写入。服务器 ${id} 较晚才跟随旧 Leader，它收到的快照带有该 epoch 的起始 zxid，即 ${zxid}。`,
  ],
  joinedLate: [
    'Servers 4 and 5 voted for themselves, learned that a quorum already had a leader, and followed it.',
    '服务器 4 和 5 先投票给自己，得知多数派已有 Leader 后便跟随它。',
  ],
  fiveServersRule: [
    'An election ends once more than half of the configured servers agree. Only a LOOKING server changes its vote, so a higher id that comes later does not replace the leader.',
    '配置中过半数的服务器达成一致，选举即告结束。只有 LOOKING 状态的服务器才会改票，所以后来的服务器即使 ID 更大，也不会取代 Leader。',
  ],
  wonByBoth: [
    (e: Election) =>
      `Server ${e.leader} became the leader of epoch ${e.epoch}. Its zxid beat the higher id, and its id broke the tie with the same zxid. Write 8 was not lost.`,
    (e: Election) =>
      `服务器 ${e.leader} 成为 epoch ${e.epoch} 的 Leader。它凭 zxid 胜过 ID 更大的服务器，又凭 ID 胜过 zxid 相同的服务器。第 8 次写入没有丢失。`,
  ],
  waited: [
    'Three of five servers were enough to commit a write. A write that was sent to fewer waited until a third server acknowledged it.',
    '五台中有三台可用，就足以提交写入；少于三台时发出的写入，一直等到第三台服务器确认。',
  ],
  writeRule: [
    'The leader gives a write its zxid, and proposes it. Each server logs it, and acknowledges. The leader commits when more than half have, itself included, and does not wait for the rest. A leader without a quorum steps down: within a tick if its followers disconnect, or after syncLimit ticks if they are silent.',
    'Leader 为写入分配 zxid 并发出提案。每台服务器把它记入日志后回复确认。包括 Leader 自己在内过半确认后，Leader 就提交，不再等待其余服务器。失去多数派的 Leader 会退位：Follower 断开连接时在一个 tick 内，Follower 无响应时在 syncLimit 个 tick 后。',
  ],
  shared: [
    (sent: number) =>
      `In billing, each of the ${sent} records went to one consumer. Each other group got all ${sent}.`,
    (sent: number) =>
      `在 billing 中，${sent} 条消息各交给了一个消费者。其他每个消费组都收到了全部 ${sent} 条。`,
  ],
  queueRule: [
    'Consumers in one group form a queue. Consumers in different groups are subscribers. Unlike a classic queue, Kafka does not delete a record that was read, so a later subscriber still gets it.',
    '同一消费组内的消费者构成队列，不同消费组的消费者则是订阅者。与传统队列不同，Kafka 不会删除已读的消息，所以后来的订阅者仍能收到。',
  ],
  recovered: [
    (f: Of<'majority'>) =>
      `With two of three voting servers, ZooKeeper acknowledged a write. With fewer, the write failed. Now that a quorum is back, server ${f.leader} leads epoch ${f.epoch}.`,
    (f: Of<'majority'>) =>
      `三台投票服务器中有两台可用时，ZooKeeper 确认了写入；少于两台时，写入失败。多数派恢复后，服务器 ${f.leader} 成为 epoch ${f.epoch} 的 Leader。`,
  ],
  majorityRule: [
    "A write is committed when a quorum, more than half of the voting servers, has logged it. Observers do not count. Without a quorum, servers by default refuse reads too. Kafka's existing leaders keep serving, but no new leader can be elected.",
    '多数派（过半数的投票服务器）把写入记入日志后，写入才算提交，Observer 不计入其中。没有多数派时，服务器默认也会拒绝读取。Kafka 现有的 Leader 会继续服务，但无法选出新的 Leader。',
  ],
  tookOver: [
    (f: Of<'master'>) =>
      `The session ${f.expiredSession} of ${f.before} expired after ${f.timeoutMs / 1000} s without a heartbeat, and ZooKeeper deleted /master. The watch notified ${f.after}, which created the znode again and owns it with session ${f.session}.`,
    (f: Of<'master'>) =>
      `${f.before} 的会话 ${f.expiredSession} 在 ${f.timeoutMs / 1000} 秒没有心跳后过期，ZooKeeper 删除了 /master。${f.after} 收到 Watch 通知后重新创建了该节点，现在以会话 ${f.session} 拥有它。`,
  ],
  masterRule: [
    'An ephemeral znode lasts as long as its session, not its connection. Only one create can succeed, so the znode has one owner. The session timeout determines how long the failover takes.',
    '临时节点的生命周期取决于会话，而不是连接。只有一次创建能够成功，所以节点只有一个持有者。会话超时决定了切换所需的时间。',
  ],
  stored: [
    (f: Of<'znodes'>) =>
      `The topic ${f.topic} got persistent znodes with its replicas, leader and ISR. The ephemeral znode /brokers/ids/${f.lostBroker} was deleted when the session of that broker ended.`,
    (f: Of<'znodes'>) =>
      `主题 ${f.topic} 有了持久节点，其中保存着它的副本、Leader 和 ISR。Broker ${f.lostBroker} 的会话结束时，临时节点 /brokers/ids/${f.lostBroker} 被删除。`,
  ],
  znodesRule: [
    "ZooKeeper holds Kafka's metadata: live brokers, the controller, topics, configs and ACLs. Records are in the brokers' logs, and committed offsets are in the topic __consumer_offsets. Today's producers and consumers do not connect to ZooKeeper.",
    'ZooKeeper 保存 Kafka 的元数据：存活的 Broker、控制器、主题、配置和 ACL。消息保存在 Broker 的日志中，已提交的偏移量保存在主题 __consumer_offsets 中。如今的生产者和消费者不连接 ZooKeeper。',
  ],
  failedOver: [
    (f: Of<'failover'>) =>
      `The session of broker ${f.before} expired after ${f.timeoutMs / 1000} s, and ZooKeeper deleted /controller. Broker ${f.after} created it first, and became the controller of epoch ${f.controllerEpoch}. It then elected these leaders:`,
    (f: Of<'failover'>) =>
      `Broker ${f.before} 的会话在 ${f.timeoutMs / 1000} 秒后过期，ZooKeeper 删除了 /controller。Broker ${f.after} 最先重新创建该节点，成为 epoch ${f.controllerEpoch} 的控制器，随后选出了以下 Leader：`,
  ],
  failoverRule: [
    'The new leader is the first assigned replica that is alive and in the ISR, so it has every committed record. Brokers reject requests with an older controller epoch.',
    '新 Leader 是副本列表中第一个存活且在 ISR 中的副本，所以它拥有所有已提交的消息。Broker 会拒绝控制器 epoch 较旧的请求。',
  ],
  truncated: [
    (f: Of<'acks'>) =>
      `Broker ${f.newLeader} became the leader without the records that only broker ${f.oldLeader} had. When broker ${f.oldLeader} returned, it truncated its log from offset ${f.fromOffset} to ${f.toOffset}.`,
    (f: Of<'acks'>) =>
      `Broker ${f.newLeader} 成为 Leader，但它没有那些只存在于 Broker ${f.oldLeader} 上的消息。Broker ${f.oldLeader} 恢复后，把日志从偏移量 ${f.fromOffset} 截断到 ${f.toOffset}。`,
  ],
  lostWith: [
    (acks: string, lost: string) => `Acknowledged with acks=${acks} and lost: ${lost || 'none'}.`,
    (acks: string, lost: string) => `以 acks=${acks} 确认后丢失的消息：${lost || '无'}。`,
  ],
  acksRule: [
    'With acks=1, the leader acknowledges a record before any follower has it. With acks=all, it waits for the whole ISR, so the isolated leader could not acknowledge, and the producer retried with the new leader. Use it with min.insync.replicas=2, because the ISR can shrink to the leader alone.',
    '使用 acks=1 时，Leader 不等 Follower 复制就确认消息。使用 acks=all 时，Leader 要等待整个 ISR，所以被隔离的 Leader 无法确认，生产者随后向新 Leader 重试。请同时设置 min.insync.replicas=2，因为 ISR 可能缩小到只剩 Leader。',
  ],
  keyMoved: [
    ({ moved }: Of<'keys'>) =>
      `The key ${moved.key} went to partition ${moved.from} at first, and to partition ${moved.to} after a partition was added. A consumer may now read its newer records before its older ones.`,
    ({ moved }: Of<'keys'>) =>
      `键 ${moved.key} 起初写入分区 ${moved.from}，添加分区后写入分区 ${moved.to}。消费者现在可能先读到它较新的消息，再读到较旧的消息。`,
  ],
  keysRule: [
    'By default, the partition is the hash of the key modulo the number of partitions. Kafka keeps the order only within a partition, and does not move existing records. The records of a key therefore stay in order while the number of partitions stays the same.',
    '默认情况下，分区号是键的哈希值对分区数取模的结果。Kafka 只保证分区内的顺序，也不会移动已有的消息。因此，只要分区数不变，同一个键的消息就保持有序。',
  ],
  rebalanced: [
    (generation: number) =>
      `A third member joined billing, and the group rebalanced to generation ${generation}.`,
    (generation: number) => `第三个成员加入 billing，消费组再平衡到第 ${generation} 代。`,
  ],
  partitionMoved: [
    (m: Of<'groups'>['moved'][number]) => `${m.partition} moved from ${m.from} to ${m.to}.`,
    (m: Of<'groups'>['moved'][number]) => `${m.partition} 从 ${m.from} 转给了 ${m.to}。`,
  ],
  groupsRule: [
    'Within a group, each partition has one consumer, so the members share the records as in a queue. Members beyond the number of partitions are idle. Each group has its own offsets and gets all records, as in a broadcast.',
    '在一个消费组内，每个分区只属于一个消费者，所以成员像队列那样分担消息，超出分区数的成员处于空闲状态。每个消费组有自己的偏移量，都能收到全部消息，就像广播一样。',
  ],
  caughtUp: [
    (f: Of<'zxid'>) =>
      `Server ${f.loser} has the higher id, but had missed ${f.path} (zxid ${shortZxid(f.zxid)}). It has now received that znode from the leader.`,
    (f: Of<'zxid'>) =>
      `服务器 ${f.loser} 的 ID 更大，但它错过了 ${f.path}（zxid ${shortZxid(f.zxid)}）。现在它已从 Leader 收到该 Znode。`,
  ],
  zxidRule: [
    'A committed write is on a quorum, and any two quorums share a server. The voter with the newest log therefore has every committed write. The id only breaks a tie. The upper 32 bits of a zxid are the epoch, and the rest count its writes.',
    '已提交的写入保存在多数派上，而任意两个多数派至少共有一台服务器，所以日志最新的投票者拥有所有已提交的写入。ID 只用于打破平局。zxid 的高 32 位是 epoch，其余位是该 epoch 内的写入计数。',
  ],
  deleted: [(path: string) => `${path} was deleted. `, (path: string) => `${path} 被删除。`],
  expired: [
    (path: string) => `${path} expired with its session. `,
    (path: string) => `${path} 随会话过期而消失。`,
  ],
  gotLock: [
    (worker: string) => `${worker} was notified, and got the lock.`,
    (worker: string) => `${worker} 收到通知，获得了锁。`,
  ],
  keptWaiting: [
    (worker: string, path: string) => `${worker} was notified, but was not first, and watched ${path}.`,
    (worker: string, path: string) => `${worker} 收到通知，但还没轮到它，于是在 ${path} 上设置了 Watch。`,
  ],
  lockRule: [
    'Each deletion notifies one worker instead of all, which avoids the herd effect. A notification does not grant the lock: the worker must list the znodes again. The same recipe elects a master.',
    '每次删除只通知一个 Worker，而不是全部，从而避免了羊群效应。收到通知不等于获得锁：Worker 必须重新列出这些 Znode。同样的方法也可用于选举 Master。',
  ],
  offsetsKept: [
    'The owner znodes of legacy are ephemeral, and are gone with its consumers. Its offset znodes are persistent, so its next consumer continues there. billing has no znodes: its offsets are records in __consumer_offsets.',
    'legacy 的持有者 Znode 是临时节点，已随消费者一起消失。它的偏移量 Znode 是持久节点，所以下一个消费者会从那里继续。billing 没有 Znode：它的偏移量是 __consumer_offsets 中的消息。',
  ],
  offsetsRule: [
    "In ZooKeeper, each partition's commit is a write through the one leader, and each consumer computes the assignment for itself. That does not scale, so the consumer of Kafka 0.9 and later uses a broker as its coordinator, which appends commits to a compacted topic.",
    '在 ZooKeeper 中，每个分区的每次提交都是一次经过唯一 Leader 的写入，而且每个消费者各自计算分配方案。这种方式难以扩展，所以 Kafka 0.9 起的消费者以一个 Broker 作为协调器，由它把提交追加到一个压实的主题中。',
  ],
  buffered: [
    (f: Of<'peak'>, seconds: number) =>
      `At ${f.highest.perSecond} records per second, the lag grew to ${f.highest.lag}. The consumer caught up ${seconds} s later. Failed sends: ${f.failed}.`,
    (f: Of<'peak'>, seconds: number) =>
      `每秒写入 ${f.highest.perSecond} 条消息时，积压增长到 ${f.highest.lag}。消费者在 ${seconds} 秒后追上。发送失败：${f.failed} 条。`,
  ],
  peakRule: [
    'A producer waits for the brokers, never for a consumer. Consumers fetch at their own speed, so they need only exceed the average load. The cost is delay, and retention must keep the records until they are read.',
    '生产者只等待 Broker，从不等待消费者。消费者按自己的速度拉取，所以处理能力只需高于平均负载。代价是延迟，而且保留策略必须把消息留到被读取之后。',
  ],
  retained: [
    (f: Of<'retention'>) =>
      `With retention.bytes=${f.retentionBytes}, the broker deleted the segments before offset ${f.logStartOffset}. A consumer that reads from the beginning now starts there, and gets ${f.remaining} records.`,
    (f: Of<'retention'>) =>
      `设置 retention.bytes=${f.retentionBytes} 后，Broker 删除了偏移量 ${f.logStartOffset} 之前的日志段。从头读取的消费者现在从该处开始，读到 ${f.remaining} 条消息。`,
  ],
  retentionRule: [
    'Retention deletes whole segments, oldest first, whether or not anyone has read them. A segment is deleted if the rest of the log still has retention.bytes, or if its newest record is older than retention.ms, by default 7 days. The remaining records keep their offsets.',
    '保留策略从最旧的开始整个删除日志段，不管是否有人读过。如果日志的其余部分仍达到 retention.bytes，或者日志段中最新的消息已超过 retention.ms（默认 7 天），该日志段就会被删除。剩余消息的偏移量不变。',
  ],
  compacted: [
    (f: Of<'compaction'>) =>
      `Of ${f.written} records, ${f.remaining} remain. They keep their offsets and their order, and a consumer skips the gaps.`,
    (f: Of<'compaction'>) =>
      `${f.written} 条消息中还剩 ${f.remaining} 条。它们的偏移量和顺序不变，消费者会跳过空缺。`,
  ],
  compactionRule: [
    'Compaction keeps at least the last record of each key. The log cleaner does not read the active segment, the last one, so a key can still appear several times. A record with a null value, a tombstone, deletes its key.',
    '压实至少保留每个键的最后一条消息。日志清理器不读取活动日志段（即最后一个），所以同一个键仍可能出现多次。值为 null 的消息称为墓碑，用于删除它的键。',
  ],
  candidateTitles: ['Candidate|(epoch, zxid, id)', '候选者|(epoch, zxid, id)'],
  writeTitles: ['Znode|Servers|Waited', 'Znode|可用服务器|等待'],
  queueTitles: ['Group|Consumer|Last records', '消费组|消费者|最近的消息'],
  offsetsTitles: ['Partition|Former owner|legacy|billing', '分区|原持有者|legacy|billing'],
  peakTitles: ['Speed|End offset|Committed|Lag', '速度|末端偏移量|已提交|积压'],
  compactionTitles: ['Offset|Key|Value', '偏移量|键|值'],
  electionTitles: ['Election|Candidate|Its epoch|Its zxid', '选举|候选者|其 epoch|其 zxid'],
  majorityTitles: ['Znode|Voters|Result|Exists', 'Znode|投票者|结果|存在'],
  znodesTitles: ['Znode|Data or children', 'Znode|数据或子节点'],
  failoverTitles: ['Partition|Leader|ISR', '分区|Leader|ISR'],
  acksTitles: ['Record|acks|Offset|In the log', '消息|acks|偏移量|在日志中'],
  keysTitles: ['Partition|Records (key:value)', '分区|消息（键:值）'],
  groupsTitles: ['Group|Member|Partitions|Read', '消费组|成员|分区|已读'],
  acknowledged: ['acknowledged', '已确认'],
  ephemeral: ['(ephemeral)', '（临时）'],
  yes: ['yes', '是'],
  no: ['no', '否'],
});

const REASONS: Readonly<Record<Election['reason'], string>> = texts({
  epoch: ['it had the highest epoch', '它的 epoch 最大'],
  zxid: ['the epochs were equal, and it had the highest zxid', '各方 epoch 相同，而它的 zxid 最大'],
  id: ['epoch and zxid were equal, and it had the higher id', 'epoch 和 zxid 都相同，而它的 ID 更大'],
  first: [
    'a quorum had voted for it before a better candidate was heard',
    '在得知更优的候选者之前，多数派已经投票给它',
  ],
});

/** `titles` are separated by `|`. */
function table(
  titles: string,
  rows: readonly (readonly (string | number)[])[],
): NonNullable<Explanation['table']> {
  return { titles: titles.split('|'), rows: rows.map((row) => row.map(String)) };
}

function candidateTable({ candidates }: Election): NonNullable<Explanation['table']> {
  return table(
    t.candidateTitles,
    candidates.map((each) => [each.id, voteText(each)]),
  );
}

function describeElection(election: Election): string[] {
  const { leader, reason, candidates } = election;
  const zxid = shortZxid(candidates[0]?.zxid ?? '0');
  const won = t.won(election, REASONS[reason]);
  return reason === 'zxid' && zxid.endsWith(':0') ? [won, t.epochStart(leader, zxid)] : [won];
}

const EXPLANATIONS: { readonly [Id in LessonId]: (findings: Of<Id>) => Explanation } = {
  introduction: ({ partitions }) => ({
    happened: [t.introduced(partitions.reduce((sum, { records }) => sum + records, 0))],
    table: table(
      t.introductionTitles,
      partitions.map(({ records, leader, isr }, at) => [at, records, leader ?? '–', isr.join(', ')]),
    ),
    rule: t.introductionRule,
  }),
  election: ({ first, next }) => ({
    happened: [first, next].flatMap(describeElection),
    table: table(
      t.electionTitles,
      [first, next].flatMap(({ candidates }, at) =>
        candidates.map(({ id, epoch, zxid }) => [at + 1, id, epoch, shortZxid(zxid)]),
      ),
    ),
    rule: t.electionRule,
  }),
  fiveServers: ({ election }) => ({
    happened: [...describeElection(election), t.joinedLate],
    table: candidateTable(election),
    rule: t.fiveServersRule,
  }),
  fiveZxids: ({ election }) => ({
    happened: [t.wonByBoth(election)],
    table: candidateTable(election),
    rule: t.zxidRule,
  }),
  write: ({ writes }) => ({
    happened: [t.waited],
    table: table(
      t.writeTitles,
      writes.map(({ path, votersAtSend, fewestVoters, votersAtReply, waitedMs }) => [
        path,
        [votersAtSend, fewestVoters, votersAtReply]
          .filter((voters, at, all) => voters !== all[at - 1])
          .map((voters) => `${voters}/5`)
          .join(' → '),
        `${waitedMs} ms`,
      ]),
    ),
    rule: t.writeRule,
  }),
  queue: ({ sent, consumers }) => ({
    happened: [t.shared(sent)],
    table: table(
      t.queueTitles,
      consumers.map(({ group, name, values }) => [group, name, values.join(', ') || '–']),
    ),
    rule: t.queueRule,
  }),
  majority: (findings) => ({
    happened: [t.recovered(findings)],
    table: table(
      t.majorityTitles,
      findings.writes.map(({ path, voters, error, exists }) => [
        path,
        `${voters}/3`,
        error ?? t.acknowledged,
        exists ? t.yes : t.no,
      ]),
    ),
    rule: t.majorityRule,
  }),
  zxid: (findings) => ({
    happened: [t.won(findings.election, REASONS.zxid), t.caughtUp(findings)],
    table: candidateTable(findings.election),
    rule: t.zxidRule,
  }),
  lock: ({ notifications }) => ({
    happened: notifications.map(({ worker, deleted, hasExpired, watches }) => {
      const cause = hasExpired ? t.expired(deleted) : t.deleted(deleted);
      return cause + (watches === null ? t.gotLock(worker) : t.keptWaiting(worker, watches));
    }),
    rule: t.lockRule,
  }),
  master: (findings) => ({ happened: [t.tookOver(findings)], rule: t.masterRule }),
  znodes: (findings) => ({
    happened: [t.stored(findings)],
    table: table(
      t.znodesTitles,
      findings.znodes.map(({ path, content, isEphemeral }) => [
        isEphemeral ? `${path} ${t.ephemeral}` : path,
        content,
      ]),
    ),
    rule: t.znodesRule,
  }),
  failover: (findings) => ({
    happened: [t.failedOver(findings)],
    table: table(
      t.failoverTitles,
      findings.moves.map(({ partition, leader, previousIsr, isr }) => [
        partition,
        `${findings.before} → ${leader}`,
        `${previousIsr} → ${isr}`,
      ]),
    ),
    rule: t.failoverRule,
  }),
  acks: (findings) => {
    const lostWith = (acks: 1 | 'all'): string => {
      const lost = findings.records.filter((record) => record.acks === acks && record.isLost);
      return t.lostWith(`${acks}`, lost.map(({ value }) => value).join(', '));
    };
    return {
      happened: [t.truncated(findings), lostWith(1), lostWith('all')],
      table: table(
        t.acksTitles,
        findings.records.map(({ value, acks, offset, isLost }) => [
          value,
          acks,
          offset,
          isLost ? t.no : t.yes,
        ]),
      ),
      rule: t.acksRule,
    };
  },
  keys: (findings) => ({
    happened: [t.keyMoved(findings)],
    table: table(
      t.keysTitles,
      findings.partitions.map((records, partition) => [partition, records.join(', ') || '–']),
    ),
    rule: t.keysRule,
  }),
  groups: ({ generation, moved, members }) => ({
    happened: [t.rebalanced(generation), ...moved.map(t.partitionMoved)],
    table: table(
      t.groupsTitles,
      members.map(({ group, clientId, partitions, received }) => [
        group,
        clientId,
        partitions.join(', ') || '–',
        received ?? '–',
      ]),
    ),
    rule: t.groupsRule,
  }),
  offsets: ({ partitions }) => ({
    happened: [t.offsetsKept],
    table: table(
      t.offsetsTitles,
      partitions.map(({ owner, inZooKeeper, inTopic }, partition) => [
        partition,
        owner,
        inZooKeeper,
        inTopic,
      ]),
    ),
    rule: t.offsetsRule,
  }),
  peak: (findings) => {
    const { highest, recovered } = findings;
    return {
      happened: [t.buffered(findings, Math.round((recovered.timeMs - highest.timeMs) / 1000))],
      table: table(
        t.peakTitles,
        [highest, recovered].map(({ perSecond, end, committed, lag }) => [perSecond, end, committed, lag]),
      ),
      rule: t.peakRule,
    };
  },
  retention: (findings) => ({ happened: [t.retained(findings)], rule: t.retentionRule }),
  compaction: (findings) => ({
    happened: [t.compacted(findings)],
    table: table(
      t.compactionTitles,
      findings.kept.map(({ offset, key, value }) => [offset, key, value]),
    ),
    rule: t.compactionRule,
  }),
};

export function explain<Id extends LessonId>(lesson: Id, findings: Of<Id>): Explanation {
  return EXPLANATIONS[lesson](findings);
}
