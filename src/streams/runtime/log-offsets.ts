import { getOrPut, groupBy } from '../../base/collections.ts';
import type { Admin } from '../../clients/kafka/admin/admin.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';

/** The log start offset, the high watermark or the last stable offset. */
type At = 'earliest' | 'latest' | 'stable';
type Offsets = [partitionKey: string, offset: number][];
type LeaderOf = (partition: TopicPartition) => number | undefined;

interface Leader {
  /** How long its next response is awaited. 0 after a failure. */
  waitMs: number;
  /** Whether a call continues that nobody waits for. */
  isOverdue: boolean;
  /** Its last call succeeded, so the next one need not look it up. */
  hasResponded?: boolean;
}

export const LOOKUP_CALL = { timeoutMs: 3000 };
const STABLE_LOOKUP_CALL = { isolationLevel: 'read_committed', ...LOOKUP_CALL } as const;
/** Added to the time that a leader's last response took. */
const WAIT_MS = 1000;

/** Lists offsets with one call per leader, so that an offline partition does not delay the others. */
export class LogOffsets {
  private readonly env: Env;
  private readonly admin: Admin;
  private readonly leaderOf: LeaderOf;
  private readonly leaders = new Map<number | undefined, Leader>();

  constructor(env: Env, admin: Admin, leaderOf: LeaderOf) {
    this.env = env;
    this.admin = admin;
    this.leaderOf = leaderOf;
  }

  /** By partition key. A partition whose leader did not respond in time is missing. */
  async list(partitions: readonly TopicPartition[], at: At): Promise<Map<string, number>> {
    const calls = [...groupBy(partitions, this.leaderOf)].map(([id, led]) => {
      const leader = getOrPut(this.leaders, id, () => ({
        waitMs: id === undefined ? 0 : WAIT_MS,
        isOverdue: false,
      }));
      if (leader.isOverdue) return [];
      let timer: Timer | undefined;
      const expired = new Promise<Offsets>((resolve) => {
        timer = this.env.timers.after(leader.waitMs, () => {
          leader.isOverdue = true;
          resolve([]);
        });
      });
      const call = this.ask(leader, led, at).finally(() => {
        timer?.cancel();
        leader.isOverdue = false;
      });
      return Promise.race([call, expired]);
    });
    return new Map((await Promise.all(calls)).flat());
  }

  private async ask(leader: Leader, partitions: readonly TopicPartition[], at: At): Promise<Offsets> {
    const { clock } = this.env;
    const startMs = clock.monotonicMs();
    const queries = partitions.map(({ topic, partition }) => ({
      topic,
      partition,
      at: at === 'stable' ? 'latest' : at,
      knownLeader: leader.hasResponded ? this.leaderOf({ topic, partition }) : undefined,
    }));
    const call = at === 'stable' ? STABLE_LOOKUP_CALL : LOOKUP_CALL;
    const offsets: Offsets = [];
    for (const [key, found] of await this.admin.listOffsets(queries, call).settled())
      if (!(found instanceof KafkaError)) offsets.push([key, found.offset]);
    leader.hasResponded = offsets.length > 0;
    leader.waitMs = leader.hasResponded ? WAIT_MS + clock.monotonicMs() - startMs : 0;
    return offsets;
  }
}
