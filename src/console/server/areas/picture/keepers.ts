import { addressOf } from '../../../../base/address.ts';
import { getOrPut } from '../../../../base/collections.ts';
import { securityOf } from '../../../../clients/zookeeper/core/client-options.ts';
import { parseConnectString } from '../../../../clients/zookeeper/core/connect-string.ts';
import { parseServer } from '../../../../clients/zookeeper/four-letter-responses.ts';
import { fourLetterWord } from '../../../../clients/zookeeper/four-letter-word.ts';
import { sorted } from '../../../api/lists.ts';
import type { KeeperMember } from '../../../api/overview.ts';
import type { KeeperRole, Picture, PictureKeeper } from '../../../api/picture.ts';
import { REACHABLE_WITHIN_MS } from '../../common/broker-monitor.ts';
import type { AreaDependencies } from '../../common/handlers.ts';
import { Probe } from '../../common/probe.ts';
import { readMembers } from '../overview-zookeeper.ts';

const MODES: readonly KeeperRole[] = ['leader', 'follower', 'observer', 'standalone', 'read-only'];
const MEMBERS_REUSE_MS = 15_000;

interface Server {
  readonly host: string;
  readonly port: number;
}

type Status = Pick<PictureKeeper, 'role' | 'zxid'>;
type Ensemble = Pick<Picture, 'keepers' | 'unlistedKeepers'>;

/** Reads the role of each ZooKeeper server in the connect string. This needs no session, and so no quorum. */
export class Keepers {
  private readonly deps: AreaDependencies;
  private readonly probes = new Map<string, Probe<Status>>();
  /** The ids from `conf`, by address. Null if the server does not allow that command. */
  private readonly ids = new Map<string, number | null>();
  private readonly members: Probe<readonly KeeperMember[]>;

  constructor(deps: AreaDependencies) {
    this.deps = deps;
    this.members = new Probe(deps.env, () => readMembers(deps.clusters, deps.closing));
  }

  async read(): Promise<Ensemble> {
    const { env, options } = this.deps;
    if (options.zookeeper === undefined) return { keepers: [] };
    const { servers } = parseConnectString(options.zookeeper.connectString);
    // Without a quorum, the members cannot be read, and the roles are shown without them.
    const members = this.members.sample(REACHABLE_WITHIN_MS, MEMBERS_REUSE_MS);
    const keepers = servers.map(async (server): Promise<PictureKeeper> => {
      const address = addressOf(server);
      const probe = getOrPut(this.probes, address, () => new Probe(env, () => this.statusOf(server)));
      const { value, isCurrent, ageMs } = await probe.sample(REACHABLE_WITHIN_MS);
      const id = this.ids.get(address) ?? idOf(server, (await members).value ?? []);
      return { id, address, isReachable: isCurrent, ageMs, role: 'unknown', zxid: null, ...value };
    });
    return {
      keepers: sorted(await Promise.all(keepers), ({ id }) => id, false),
      unlistedKeepers: Math.max(0, ((await members).value?.length ?? 0) - servers.length),
    };
  }

  private async statusOf({ host, port }: Server): Promise<Status> {
    const { env, options } = this.deps;
    const security = options.zookeeper && securityOf(env, options.zookeeper);
    const response = await fourLetterWord(env, host, port, 'srvr', security);
    if (response === undefined) throw new Error('no response to srvr');
    const facts = parseServer(response);
    const address = addressOf({ host, port });
    if (facts !== undefined && facts.mode !== 'standalone' && !this.ids.has(address)) {
      const config = await fourLetterWord(env, host, port, 'conf', security);
      const id = /^serverId=(\d+)$/m.exec(config ?? '')?.[1];
      if (config !== undefined) this.ids.set(address, id === undefined ? null : Number(id));
    }
    if (facts !== undefined)
      return { role: MODES.find((mode) => mode === facts.mode) ?? 'unknown', zxid: facts.zxid };
    return { role: response.includes('not currently serving') ? 'looking' : 'unknown', zxid: null };
  }
}

/** Members often listen on 0.0.0.0 or omit their client address, so the host or the port alone may have to do. */
function idOf({ host, port }: Server, members: readonly KeeperMember[]): number | null {
  const onHost = members.filter(({ address }) => address.replace(/[[\]]/g, '').startsWith(`${host}:`));
  const onPort = members.filter(({ clientAddress }) => clientAddress?.split(':').at(-1) === `${port}`);
  const onBoth = onHost.filter((member) => onPort.includes(member));
  const [member] = [onBoth, onHost, onPort].find(({ length }) => length === 1) ?? [];
  return member === undefined ? null : Number(member.id);
}
