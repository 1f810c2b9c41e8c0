import type { AclBinding } from '../../clients/kafka/admin/acls.ts';
import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { serviceOf } from '../../clients/kafka/admin/service-topics.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Finding } from './finding.ts';

const EVERYONE = 'User:*';
/** The cluster has no authorizer, or this client may not list ACLs. */
const NO_ACLS: readonly string[] = ['SECURITY_DISABLED', 'CLUSTER_AUTHORIZATION_FAILED'];

/** Warns of principals that may read a config topic of Connect only through an ACL for all topics. */
export async function checkConnectReaders(admin: Admin): Promise<Finding[]> {
  const all = await admin.listTopics();
  const findings: Finding[] = [];
  for (const topic of all.keys()) {
    if (!topic.endsWith('-configs') || serviceOf(topic, all) !== 'connect') continue;
    for (const principal of wildcardReaders(await aclsOf(admin, topic))) {
      findings.push({
        check: 'security',
        verdict: 'warning',
        message: `${principal} may read connector passwords in ${topic}, through an ACL for all topics`,
        // A denial for everyone would also stop the workers.
        remedy:
          principal === EVERYONE
            ? 'replace that ACL with ACLs for named principals or topics'
            : `if it is a worker or needs this topic, allow it Read on ${topic} by name. Otherwise: streamkeeper acl add --deny --principal PRINCIPAL --operation read --topic ${topic}`,
      });
    }
  }
  return findings;
}

async function aclsOf(admin: Admin, topic: string): Promise<readonly AclBinding[]> {
  try {
    return await admin.describeAcls({ resourceType: 'TOPIC', resourceName: topic, patternType: 'MATCH' });
  } catch (error) {
    if (error instanceof KafkaError && NO_ACLS.includes(error.code)) return [];
    throw error;
  }
}

function wildcardReaders(acls: readonly AclBinding[]): Set<string> {
  const reads = acls.filter(({ operation }) => operation === 'READ' || operation === 'ALL');
  const wildcards = reads.filter((acl) => acl.permissionType === 'ALLOW' && acl.resourceName === '*');
  const others = reads.filter((acl) => !wildcards.includes(acl));
  const isDeniedOrNamed = ({ principal, host }: AclBinding): boolean =>
    others.some((acl) => [principal, EVERYONE].includes(acl.principal) && [host, '*'].includes(acl.host));
  return new Set(wildcards.filter((acl) => !isDeniedOrNamed(acl)).map(({ principal }) => principal));
}
