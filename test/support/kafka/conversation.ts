import { Metadata } from './pairs.ts';
import type { Exchange, Talk } from './talk.ts';

/** A conversation that is held with Apache's broker once, to note its answers, and with ours in every test run. */
export interface Conversation {
  /** Also the name of the file with the answers. */
  readonly name: string;
  /** Whether the znodes that are there afterwards are compared too, in a file `NAME.znodes.json`. */
  readonly znodes?: boolean;
  /** Held with that version, in KRaft mode, instead of 3.9.2. */
  readonly apache?: '4.3';
  /** Of our broker, besides {@link settingsOf}: switches for what Apache 4.3 does by itself. */
  readonly settings?: Readonly<Record<string, string>>;
  /** Of Apache's broker and of ours. */
  readonly ofBoth?: Readonly<Record<string, string>>;
  /** Whether Apache's `__consumer_offsets` is kept as it is afterwards, in `test/golden/kafka/group-logs`. */
  readonly groupLog?: boolean;
  /** Before the first request: a login. */
  begin?(talk: Talk): Promise<void>;
  hold(talk: Talk): Promise<void>;
}

const commonSettings: Readonly<Record<string, string>> = {
  'broker.id': '0',
  'offsets.topic.num.partitions': '4',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'transaction.state.log.num.partitions': '4',
  'group.initial.rebalance.delay.ms': '0',
  'num.partitions': '2',
  'socket.request.max.bytes': '2000000',
  'log.retention.check.interval.ms': '3600000',
};

const newGroupsSettings: Readonly<Record<string, string>> = {
  'group.consumer.heartbeat.interval.ms': '5000',
  'group.consumer.max.size': '4',
  'group.share.heartbeat.interval.ms': '5000',
  'group.share.max.size': '10',
  'share.coordinator.state.topic.num.partitions': '2',
};

/** Both brokers run with these settings, besides addresses and directories. */
export function settingsOf({ apache, ofBoth }: Conversation): Record<string, string> {
  const own = apache === '4.3' ? newGroupsSettings : { 'group.coordinator.rebalance.protocols': 'classic' };
  return { ...commonSettings, ...own, ...ofBoth };
}

/** Holds a conversation once the broker knows itself; gives what came of every request. */
export async function hold(conversation: Conversation, talk: Talk): Promise<readonly Exchange[]> {
  try {
    await conversation.begin?.(talk);
    const nothing = { topics: [], allowAutoTopicCreation: false };
    await talk.until(
      Metadata,
      4,
      nothing,
      ({ brokers, controllerId }) => brokers.length === 1 && controllerId === 0,
    );
    await conversation.hold(talk);
  } finally {
    talk.close();
  }
  return talk.exchanges;
}
