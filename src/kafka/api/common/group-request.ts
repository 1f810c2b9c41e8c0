import type { GroupCoordinator } from '../../coordinator/group/group-coordinator.ts';
import type { ClusterImage } from '../../metadata/cluster-image.ts';

/** Dependencies of the group handlers. */
export interface GroupApi {
  readonly coordinator: GroupCoordinator;
  /** This broker's current cluster metadata. */
  readonly image: () => ClusterImage;
}

/** Formats an address as Java prints an `InetAddress` without a host name, which group descriptions show. */
export function javaHostText(host: string): string {
  return `/${host.startsWith('::ffff:') ? host.slice('::ffff:'.length) : host}`;
}
