import { unlessAborted } from '../../../../base/abort.ts';
import { getOrPut, groupBy } from '../../../../base/collections.ts';
import { byText } from '../../../../base/text.ts';
import { groupMetadataTopic } from '../../../../wire/kafka/topic-name.ts';
import type { Failure } from '../../../api/call.ts';
import { holds, pageOf, sorted } from '../../../api/lists.ts';
import type { Picture, PictureGroup, PictureMember } from '../../../api/picture.ts';
import { type BrokerMonitor, REACHABLE_WITHIN_MS } from '../../common/broker-monitor.ts';
import type { AreaDependencies } from '../../common/handlers.ts';
import { Probe } from '../../common/probe.ts';
import { describeGroups } from '../groups-facts.ts';
import { unlessFailed } from '../topics-facts.ts';
import type { BrokersState } from './brokers.ts';
import { LastValues } from './last-values.ts';

const MAX_MEMBERS = 12;
const MAX_ASSIGNED = 12;
const REMEMBERED_GROUPS = 500;

type Listings = Awaited<ReturnType<BrokerMonitor['groupsOf']>>;

interface Listed {
  readonly id: string;
  readonly coordinator: number;
  /** Undefined if its coordinator cannot list it now. */
  readonly state: string | undefined;
}

/** Lists the groups of each coordinator separately, and describes one page of them. */
export class Groups {
  private readonly deps: AreaDependencies;
  private readonly probes = new Map<number, Probe<Listings>>();
  private readonly listings = new Map<number, Listings>();
  private readonly described: LastValues<PictureGroup>;

  constructor(deps: AreaDependencies) {
    this.deps = deps;
    this.described = new LastValues(deps.env.clock, REMEMBERED_GROUPS);
  }

  async read(
    cluster: BrokersState,
    { search, groupsFrom }: { readonly search: string; readonly groupsFrom: number },
    signal: AbortSignal,
  ): Promise<Pick<Picture, 'groups' | 'failures'>> {
    const { all, failures } = await this.list(cluster);
    const named = all.filter(({ id }) => holds(search, id)).sort((a, b) => byText(a.id, b.id));
    const rank = ({ state }: Listed) =>
      state === undefined ? 0 : state === 'Empty' ? 3 : state === 'Stable' ? 2 : 1;
    const page = pageOf(sorted(named, rank, false), groupsFrom);
    const current = page.rows.filter(({ state }) => state !== undefined);
    const batches = [...groupBy(current, ({ coordinator }) => coordinator).values()];
    const found = new Map((await Promise.all(batches.map((batch) => this.describe(batch, signal)))).flat());
    const rows = page.rows.map(({ id, coordinator }): PictureGroup => {
      const group = unlessFailed(found.get(id));
      const unknown = { id, coordinator, state: null, memberCount: 0, members: [] };
      return this.described.update(id, group && pictureGroup(group, coordinator)) ?? unknown;
    });
    return { groups: { ...page, rows }, failures };
  }

  private async list({ brokers, topics }: BrokersState): Promise<{ all: Listed[]; failures: Failure[] }> {
    const { env, clusters } = this.deps;
    const listing = new Set<number>();
    const requests = brokers
      .filter(({ state }) => state === 'up')
      .map(async ({ id }) => {
        const probe = getOrPut(this.probes, id, () => new Probe(env, () => clusters.monitor().groupsOf(id)));
        const { value = [], isCurrent } = await probe.sample(REACHABLE_WITHIN_MS);
        this.listings.set(id, value);
        if (isCurrent) listing.add(id);
      });
    await Promise.all(requests);
    const offsets = topics.find(({ name }) => name === groupMetadataTopic)?.partitions ?? [];
    const unserved = offsets.filter(({ leader }) => !listing.has(leader)).length;
    const all = new Map<string, Listed>();
    for (const [coordinator, groups] of this.listings) {
      const isCurrent = listing.has(coordinator);
      // Once other brokers have taken over, they list every group that still exists.
      if (!isCurrent && unserved === 0) this.listings.delete(coordinator);
      else
        for (const { groupId: id, groupState } of groups)
          if (isCurrent || !all.has(id))
            all.set(id, { id, coordinator, state: isCurrent ? groupState : undefined });
    }
    const message = `${unserved} of the ${offsets.length} partitions of ${groupMetadataTopic} have no coordinator that responds: their groups are old or missing here`;
    return {
      all: [...all.values()],
      failures: unserved === 0 ? [] : [{ code: 'COORDINATOR_NOT_AVAILABLE', message }],
    };
  }

  /** Returns nothing after the timeout, so that the groups are shown as old. */
  private async describe(batch: readonly Listed[], signal: AbortSignal) {
    const { env, clusters } = this.deps;
    const late = new AbortController();
    const timer = env.timers.after(REACHABLE_WITHIN_MS, () => late.abort());
    const ids = batch.map(({ id }) => id);
    try {
      return [...(await unlessAborted(describeGroups(clusters.monitor().admin, ids, late.signal), signal))];
    } catch (error) {
      if (late.signal.aborted) return [];
      throw error;
    } finally {
      timer.cancel();
      late.abort();
    }
  }
}

export function pictureGroup(
  {
    groupId: id,
    state,
    members,
  }: {
    readonly groupId: string;
    readonly state: string;
    readonly members: readonly Omit<PictureMember, 'partitions'>[];
  },
  coordinator: number | null,
): PictureGroup {
  const first = members.toSorted((a, b) => byText(a.clientId, b.clientId) || byText(a.memberId, b.memberId));
  return {
    id,
    state,
    coordinator,
    memberCount: members.length,
    members: first.slice(0, MAX_MEMBERS).map(({ memberId, clientId, assignment }) => ({
      memberId,
      clientId,
      partitions: assignment.length,
      assignment: assignment
        .toSorted((a, b) => byText(a.topic, b.topic) || a.partition - b.partition)
        .slice(0, MAX_ASSIGNED)
        .map(({ topic, partition }) => ({ topic, partition })),
    })),
  };
}
