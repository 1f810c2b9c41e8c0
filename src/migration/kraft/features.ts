/** The features of Apache Kafka that a conversion refuses. `migrate` and `doctor` both use these rules. */
import type { Acl } from '../../wire/kafka/acl.ts';
import type { ClusterState } from '../model/cluster-state.ts';
import { blocker, type Finding, warning } from '../model/finding.ts';
import { METADATA_VERSION, METADATA_VERSION_4_3 } from './formats.ts';

/** The highest levels of Apache Kafka 4.4. Before raising one, check what it lets a cluster store. */
const FEATURE_LEVELS: ReadonlyMap<string, number> = new Map([
  [METADATA_VERSION, 33],
  ['kraft.version', 1],
  ['group.version', 1],
  ['share.version', 2],
  ['streams.version', 1],
  ['transaction.version', 2],
  ['eligible.leader.replicas.version', 1],
]);

export const NEWER = 'Only metadata of Apache Kafka up to 4.4 can be converted';

/** The group config that makes a share group use a dead-letter topic, unless it is blank. */
export const DEAD_LETTER_TOPIC = 'errors.deadletterqueue.topic.name';

/** Without the config, Apache Kafka archives a waiting record without writing it anywhere. */
export const STOP_DEAD_LETTERS = `Let the application write rejected records itself. Once no record waits for the dead-letter topic, delete ${DEAD_LETTER_TOPIC} with kafka-configs.sh`;

export function isConvertible(feature: string, level: number): boolean {
  return level <= (FEATURE_LEVELS.get(feature) ?? 0);
}

/**
 * Apache Kafka 4.4 matches a host such as `10.0.0.0/8` as a range, at every metadata version. Streamkeeper compares
 * it as text, as earlier versions do, so a conversion from or to 4.4 would change who has access.
 */
export function hasHostRange({ host }: { readonly host: string }): boolean {
  return /^[^/]+\/\d+$/.test(host);
}

/**
 * Whether a cluster with this level of `metadata.version`, which ZooKeeper mode lacks, is known to match ranges.
 * Only a level above that of 4.3 shows that Kafka 4.4 is involved, and 4.4 creates ranges only there.
 */
export function supportsHostRanges(metadataVersion: number | undefined): boolean {
  return metadataVersion !== undefined && metadataVersion > METADATA_VERSION_4_3;
}

export const REPLACE_HOST_RANGE =
  'While the cluster runs, add an ACL for each client address in the range (IPv6 with all eight groups), and then remove ' +
  'the ACL with the range. For a DENY of a large range, first limit the ALLOW ACLs to the permitted addresses';

export function describeAcl(acl: Readonly<Record<keyof Acl, string>>): string {
  const { permissionType, operation, principal, host, patternType, resourceType, resourceName } = acl;
  return `${permissionType} ${operation} of ${principal} from ${host} on ${patternType} ${resourceType} ${resourceName}`;
}

export function checkAclHosts({ acls, metadataVersion }: ClusterState): Finding[] {
  const report = supportsHostRanges(metadataVersion) ? blocker : warning;
  return acls
    .filter(hasHostRange)
    .map((acl) =>
      report(
        `ACL ${describeAcl(acl)}`,
        'its host is a CIDR range, which matches addresses in Apache Kafka 4.4, and none in earlier versions or Streamkeeper',
        REPLACE_HOST_RANGE,
      ),
    );
}
