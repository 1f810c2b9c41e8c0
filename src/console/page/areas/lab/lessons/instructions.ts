import { type LessonAction, type LessonId, NORMAL_LAG, PEAK_LAG } from '../../../../api/lessons.ts';
import { texts } from '../../../common/language.ts';

/** Each line of `steps` is a step. Text between backticks is code. */
interface Instructions {
  readonly title: string;
  readonly look: string;
  readonly steps: string;
}

export const INSTRUCTIONS: Readonly<Record<LessonId, Instructions>> = {
  introduction: texts({
    title: ['Introduction', '入门'],
    look: [
      'Kafka passes data from one program to others. A program that writes is a producer, here `checkout`. A Kafka server is a broker. This one has stored nothing yet.',
      'Kafka 把数据从一个程序传给其他程序。写入数据的程序叫生产者，这里是 `checkout`。Kafka 服务器叫 Broker，它现在还没有保存任何数据。',
    ],
    steps: [
      [
        'A record has a key, such as the customer `ana`, and a value, such as her payment. The producer sends one, and the broker stores it. Each box is a record.',
        'Records of one kind form a topic, here `payments`. A new record is added at the end, and gets the next number: its offset, shown below the box.',
        'A topic is split into partitions, so that brokers share the work. The key decides the partition, so the records of `ana` stay together and in order. Each partition counts its own offsets.',
        'Consumers read records, which does not delete them. The two consumers of the group `billing` get one partition each. The group commits, or saves, the offset to read next: ▲.',
        'A broker can fail, so each partition now gets three copies, called replicas. The leader takes new records, and the followers fetch them. Those that keep up are the in-sync replicas (ISR), and can take over.',
        'ZooKeeper keeps no records. Its small entries, called znodes, say which brokers are alive, which one leads each partition, and which one is the controller, which chooses those leaders.',
      ].join('\n'),
      [
        '一条消息有键（例如顾客 `ana`）和值（例如她的付款）。生产者发送一条消息，Broker 把它保存下来。每个方块就是一条消息。',
        '同一类消息组成一个主题，这里是 `payments`。新消息追加到末尾，并得到下一个编号，即方块下方的偏移量。',
        '主题分为多个分区，让多个 Broker 分担工作。键决定分区，所以 `ana` 的消息都在一起，并保持顺序。每个分区的偏移量各自计数。',
        '消费者读取消息，读取不会删除消息。消费组（也称消费者组）`billing` 的两个消费者各分到一个分区。消费组会提交（即保存）下一个要读的偏移量：▲。',
        'Broker 可能发生故障，所以现在每个分区保存三份，称为副本。Leader 接收新消息，Follower 从它拉取。跟得上的副本是同步副本（ISR），可以接替 Leader。',
        'ZooKeeper 不保存消息。它用称为 Znode 的小条目登记哪些 Broker 存活、谁是各分区的 Leader，以及谁是负责选出这些 Leader 的控制器。',
      ].join('\n'),
    ],
  }),
  election: texts({
    title: ['ZooKeeper elects a leader', 'ZooKeeper 选举 Leader'],
    look: [
      'No server has run yet. Watch the state of each ZooKeeper server, its vote, and its tally: the servers that it knows to vote the same.',
      '还没有任何服务器运行过。请观察各 ZooKeeper 服务器的状态、选票和计票，即它已知投了相同票的服务器。',
    ],
    steps: [
      'Start ZooKeeper server 1 with Restart. A leader needs a quorum: two votes of three.\nStart server 2, and wait for a leader. Then start server 3.\nKill the leader.',
      '用“重启”启动 ZooKeeper 服务器 1。Leader 需要多数派的支持：三票中的两票。\n启动服务器 2，等待选出 Leader，然后启动服务器 3。\n杀死 Leader。',
    ],
  }),
  fiveServers: texts({
    title: ['Five servers start in order', '五台服务器依次启动'],
    look: [
      'Five servers have no data yet, so only their ids differ. A leader needs three votes. Which one will it be?',
      '五台服务器都还没有数据，只有 ID 不同。Leader 需要三票。哪一台会当选？',
    ],
    steps: [
      'Start server 1. It votes for itself.\nStart server 2. Server 1 changes its vote, but two votes are too few.\nStart server 3, and wait for a leader.\nStart servers 4 and 5, which have higher ids.',
      '启动服务器 1。它投票给自己。\n启动服务器 2。服务器 1 改票，但两票还不够。\n启动服务器 3，等待选出 Leader。\n启动 ID 更大的服务器 4 和 5。',
    ],
  }),
  write: texts({
    title: ['A write waits for a quorum', '写入需要过半确认'],
    look: [
      'The client `writer` is connected to server 1, which forwards writes to the leader. In this lesson, the leader waits 10 minutes for silent followers, instead of 10 s.',
      '客户端 `writer` 连接着服务器 1，后者把写请求转发给 Leader。在本课中，Leader 会等待无响应的 Follower 10 分钟，而不是 10 秒。',
    ],
    steps: [
      'Send a write: proposal, acknowledgments, commit.\nPause servers 4 and 5, and send another. Three acknowledgments are enough.\nPause server 2 too, and send a third. It waits, and its znode does not exist.\nResume one of them.',
      '发送一次写请求：提案、确认、提交。\n暂停服务器 4 和 5，再发送一次。三个确认就够了。\n再暂停服务器 2，发送第三次。它一直等待，对应的 Znode 还不存在。\n恢复其中一台。',
    ],
  }),
  fiveZxids: texts({
    title: ['An election with zxids 8, 8, 8, 7, 7', 'zxid 为 8、8、8、7、7 时的选举'],
    look: [
      'Server 3 leads. Servers 4 and 5 are isolated, and have missed write 8. In this lesson, servers wait 10 minutes for a silent one, instead of 10 s.',
      '服务器 3 是 Leader。服务器 4 和 5 被隔离，错过了第 8 次写入。在本课中，服务器会等待无响应的对方 10 分钟，而不是 10 秒。',
    ],
    steps: [
      'Kill servers 5 and 3. Servers 1 and 2 agree, but two votes are too few.\nHeal server 4. It has the highest id of the three, but the lowest zxid.',
      '杀死服务器 5 和 3。服务器 1 和 2 达成一致，但两票还不够。\n解除服务器 4 的隔离。三台之中它的 ID 最大，但 zxid 最小。',
    ],
  }),
  majority: texts({
    title: ['ZooKeeper needs a quorum', 'ZooKeeper 需要多数派'],
    look: [
      'Servers 1 to 3 vote, and server 4 is an observer. Watch their states. The Kafka view shows whether the producer `shop` continues.',
      '服务器 1 到 3 参与投票，服务器 4 是 Observer。请观察它们的状态。Kafka 视图显示生产者 `shop` 是否还在写入。',
    ],
    steps: [
      'Kill one of servers 1 to 3, and write a znode.\nKill a second one, and write again.\nRestart one of the two.',
      '杀死服务器 1 到 3 中的一台，然后写入一个 Znode。\n再杀死一台，然后再次写入。\n重启这两台中的一台。',
    ],
  }),
  zxid: texts({
    title: ['The highest zxid wins an election', 'zxid 最大者赢得选举'],
    look: [
      'A zxid numbers each write, including the start and end of a session. Server 2 leads. Watch the last zxid of each server.',
      '每次写入都有一个编号 zxid，会话的建立和结束也不例外。服务器 2 是 Leader。请观察各服务器最新的 zxid。',
    ],
    steps: [
      'Kill server 3.\nWrite a znode. Server 3 misses it.\nKill the leader, server 2.\nRestart server 3. It has the higher id, but server 1 has the higher zxid.',
      '杀死服务器 3。\n写入一个 Znode。服务器 3 错过了这次写入。\n杀死 Leader，即服务器 2。\n重启服务器 3。它的 ID 更大，但服务器 1 的 zxid 更大。',
    ],
  }),
  master: texts({
    title: ['Master failover with an ephemeral znode', '用临时节点实现主备切换'],
    look: [
      'Three workers tried to create the ephemeral znode `/master`. One succeeded, and the others watch it.',
      '三个 Worker 都尝试创建临时节点 `/master`。其中一个成功，另外两个在它上面设置了 Watch。',
    ],
    steps: [
      'Kill the master. Its znode stays while its session counts down.\nWait 15 s for its session to expire, or skip the time.',
      '杀死 Master。在会话倒计时期间，它的 Znode 仍然存在。\n等待 15 秒让它的会话过期，或者快进。',
    ],
  }),
  lock: texts({
    title: ['A lock with sequential znodes', '用顺序节点实现分布式锁'],
    look: [
      'Five workers each created an ephemeral sequential znode in `/lock`. The lowest number holds the lock. Each other worker watches the znode before its own.',
      '五个 Worker 各在 `/lock` 下创建了一个临时顺序节点。序号最小者持有锁，其余每个 Worker 在自己前面的那个 Znode 上设置 Watch。',
    ],
    steps: [
      'Release the lock.\nKill the next waiter, and skip the time. The worker behind it moves its watch.\nKill the holder, and skip the time.',
      '释放锁。\n杀死下一个等待者，然后快进。排在它后面的 Worker 会移动自己的 Watch。\n杀死持有者，然后快进。',
    ],
  }),
  znodes: texts({
    title: ['What Kafka keeps in ZooKeeper', 'Kafka 在 ZooKeeper 中保存什么'],
    look: [
      'Watch `/brokers/ids`, `/controller`, and the znodes of the new topic `payments`. The Znodes page has the whole tree.',
      '请观察 `/brokers/ids`、`/controller`，以及新主题 `payments` 的 Znode。完整的树在 Znode 页面中。',
    ],
    steps: [
      'Create that topic, here or on the Topics page.\nKill a broker, and skip the time until its session expires.',
      '在这里或在主题页面创建该主题。\n杀死一个 Broker，然后快进到它的会话过期。',
    ],
  }),
  failover: texts({
    title: ['Controller and leader failover', '控制器与 Leader 的故障转移'],
    look: [
      'Find the controller, and the partition of `orders` that it leads. Watch the ISRs and the producer `shop`.',
      '找到控制器，以及它担任 Leader 的 `orders` 分区。请观察 ISR 和生产者 `shop`。',
    ],
    steps: [
      'Kill the controller. It still leads its partitions, so records wait in the producer.\nWait 20 s for its session to expire, or skip the time.',
      '杀死控制器。它仍是那些分区的 Leader，所以消息在生产者中等待。\n等待 20 秒让它的会话过期，或者快进。',
    ],
  }),
  acks: texts({
    title: ['acks=1 against acks=all', 'acks=1 与 acks=all 的对比'],
    look: [
      'Two producers write to `payments`: A with `acks=1`, and B with `acks=all`. Watch which replicas get their next records, A2 and B2.',
      '两个生产者写入 `payments`：A 使用 `acks=1`，B 使用 `acks=all`。请观察哪些副本收到了它们接下来的消息 A2 和 B2。',
    ],
    steps: [
      'Isolate the broker that leads `payments`. The producers still reach it.\nSend records, one from each producer. Only A2 is acknowledged.\nSkip the time until another broker leads.\nHeal the old leader, and watch it fetch from the new one. Then skip again.',
      '隔离 `payments` 的 Leader 所在的 Broker。生产者仍能连上它。\n发送消息，每个生产者各一条。只有 A2 得到确认。\n快进到另一个 Broker 成为 Leader。\n解除旧 Leader 的隔离，观察它从新 Leader 拉取消息，然后再次快进。',
    ],
  }),
  keys: texts({
    title: ['Keys, partitions and order', '键、分区与顺序'],
    look: [
      'The topic `payments` has three partitions. The records have four keys, and their values count up. Each key has its own color. Watch which partition it goes to.',
      '主题 `payments` 有三个分区。消息使用四个键，值依次递增。每个键有自己的颜色，请观察它进入哪个分区。',
    ],
    steps: [
      'Send records.\nAdd a partition.\nSend records with the same keys again.',
      '发送消息。\n添加一个分区。\n用相同的键再次发送消息。',
    ],
  }),
  queue: texts({
    title: ['A queue, and publish/subscribe', '点对点队列与发布/订阅'],
    look: [
      'Three consumers in the group `billing` read `payments`. The records are numbered. Watch which numbers each consumer gets.',
      '消费组 `billing` 的三个消费者读取 `payments`。消息带有编号，请观察每个消费者收到哪些编号。',
    ],
    steps: [
      'Send records. Each goes to one consumer, as in a queue.\nAdd a consumer to a new group `audit`, and one to `email`. Each of these subscribers gets every record.',
      '发送消息。每条消息只交给一个消费者，就像队列一样。\n向新的消费组 `audit` 和 `email` 各添加一个消费者。每个订阅者都会收到全部消息。',
    ],
  }),
  groups: texts({
    title: ['Consumer groups and rebalances', '消费组与再平衡'],
    look: [
      'Two consumers in the group `billing` share the three partitions of `orders`. Watch their partitions, and how many records each has read.',
      '消费组（也称消费者组）`billing` 的两个消费者分担 `orders` 的三个分区。请观察它们的分区，以及各自已读的消息数。',
    ],
    steps: [
      'Add a consumer to `billing`, and wait for the rebalance.\nAdd a consumer to a new group, such as `audit`.',
      '向 `billing` 添加一个消费者，等待再平衡（也称再均衡）完成。\n向一个新的消费组（例如 `audit`）添加一个消费者。',
    ],
  }),
  offsets: texts({
    title: ['Offsets in ZooKeeper or in a topic', '偏移量存在 ZooKeeper 还是主题中'],
    look: [
      'Two groups read `payments`. `legacy` coordinates through ZooKeeper, as in Kafka 0.8, and `billing` through a broker. Watch the znodes below `/consumers/legacy`.',
      '两个消费组读取 `payments`。`legacy` 像 Kafka 0.8 那样通过 ZooKeeper 协调，`billing` 通过 Broker 协调。请观察 `/consumers/legacy` 下的 Znode。',
    ],
    steps: [
      'Send records. Both groups commit their offsets.\nPress Add to legacy. The new consumer becomes the owner of a partition.\nStop `legacy`, and see which znodes remain.',
      '发送消息。两个消费组都会提交偏移量。\n点击“向 legacy 添加消费者”。新消费者成为一个分区的持有者。\n停止 `legacy`，看看哪些 Znode 还在。',
    ],
  }),
  peak: texts({
    title: ['A topic buffers a peak', '用主题削峰填谷'],
    look: [
      '`checkout` writes 2 records per second, and the consumer handles up to 10. Watch the lag of `billing`: the records after its committed offset.',
      '`checkout` 每秒写入 2 条消息，消费者每秒最多处理 10 条。请观察 `billing` 的积压，即已提交偏移量之后的消息数。',
    ],
    steps: [
      `Set the producer's speed to 20, and wait until the lag is well above ${PEAK_LAG}.\nSet it back to 2. Wait, or skip the time, until the lag is below ${NORMAL_LAG}.`,
      `把生产者的速度调到 20，等待积压明显超过 ${PEAK_LAG}。\n把速度调回 2，然后等待或快进，直到积压小于 ${NORMAL_LAG}。`,
    ],
  }),
  retention: texts({
    title: ['Segments and retention', '日志段与保留策略'],
    look: [
      'A log is a series of files, called segments. `payments` has `segment.bytes=300`, which holds four of its records. The default is 1 GiB.',
      '日志由一系列文件组成，称为日志段。`payments` 设置了 `segment.bytes=300`，每个日志段可容纳四条消息。默认值是 1 GiB。',
    ],
    steps: [
      'Send records. Each segment is named after its first offset.\nLimit the size. This sets `retention.bytes=400`.\nWait 10 s for the next retention check, or skip the time.',
      '发送消息。每个日志段以它的第一个偏移量命名。\n限制大小，即设置 `retention.bytes=400`。\n等待 10 秒后的下一次保留检查，或者快进。',
    ],
  }),
  compaction: texts({
    title: ['Compaction keeps the last value', '压实保留每个键的最新值'],
    look: [
      'The records of `payments` update four keys, and their values count up. Watch which records of each key remain.',
      '`payments` 的消息反复更新四个键，值依次递增。请观察每个键的哪些消息被保留下来。',
    ],
    steps: [
      'Send records.\nTurn on compaction. This sets `cleanup.policy=compact`.\nWait 15 s for the log cleaner, or skip the time.',
      '发送消息。\n开启压实，即设置 `cleanup.policy=compact`。\n等待 15 秒让日志清理器运行，或者快进。',
    ],
  }),
};

/** The buttons of each lesson, besides those of the lab. */
export const ACTIONS: Readonly<Partial<Record<LessonId, readonly LessonAction[]>>> = {
  fiveServers: ['startNext'],
  write: ['sendWrite'],
  queue: ['send'],
  majority: ['write'],
  zxid: ['write'],
  master: ['killMaster'],
  lock: ['releaseLock', 'killWaiter', 'killHolder'],
  znodes: ['createTopic'],
  acks: ['send'],
  keys: ['send', 'addPartition'],
  offsets: ['send', 'addMember', 'stopMembers'],
  retention: ['send', 'limitSize'],
  compaction: ['send', 'compact'],
};
