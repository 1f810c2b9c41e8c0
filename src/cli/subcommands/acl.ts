import type { AclBinding, AclBindingFilter } from '../../clients/kafka/admin/acls.ts';
import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { EFFECTIVE_HOST } from '../../wire/kafka/acl.ts';
import { CliError } from '../common/failure.ts';
import { type AclFlags, bindingsOf, filtersOf } from './acl-flags.ts';
import { connectAdmin } from './connection.ts';
import { itemError } from './items.ts';
import type { Output } from './output.ts';
import { EXIT, type SubcommandContext, UsageError } from './subcommand.ts';

type Context = SubcommandContext<AclFlags>;

const HEADING = ['RESOURCE', 'NAME', 'PATTERN', 'PRINCIPAL', 'HOST', 'OPERATION', 'PERMISSION'];

function rowOf(acl: AclBinding): string[] {
  const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl;
  return [resourceType, resourceName, patternType, principal, host, operation, permissionType];
}

/** Sorts ACLs and removes duplicates. */
function distinct(acls: readonly AclBinding[]): AclBinding[] {
  const byKey = new Map(acls.map((acl) => [rowOf(acl).join('\0'), acl]));
  return [...byKey].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, acl]) => acl);
}

async function matching(admin: Admin, filters: readonly AclBindingFilter[]): Promise<AclBinding[]> {
  return distinct((await Promise.all(filters.map((filter) => admin.describeAcls(filter)))).flat());
}

/** Prints the ACLs that were changed, and the errors of the others. */
function report(
  { output, flags }: Context,
  verb: 'added' | 'deleted',
  acls: readonly AclBinding[],
  outcomes: Iterable<unknown> = [],
): number {
  const failures = [...outcomes].flatMap((outcome) => itemError(outcome) ?? []);
  const errors = [...new Map(failures.map((error) => [error.message, error])).values()];
  const dryRun = flags.dryRun === true;
  output.result({ acls, errors, dryRun }, () => {
    if (acls.length > 0) output.table(HEADING, acls.map(rowOf));
    for (const { code, message } of errors) output.error(code, message);
    const count = `${acls.length} ${acls.length === 1 ? 'ACL' : 'ACLs'}`;
    output.remark(dryRun ? `${count} would be ${verb} (dry run)` : `${verb} ${count}`);
  });
  return errors.length > 0 ? EXIT.failed : EXIT.ok;
}

export async function listAcls(context: Context): Promise<number> {
  const { output, flags } = context;
  const filters = filtersOf(flags, 'ANY');
  await using admin = connectAdmin(context);
  const acls = await matching(admin, filters);
  output.result({ acls }, () => {
    if (acls.length === 0) output.remark('no ACL matches');
    else output.table(HEADING, acls.map(rowOf));
  });
  return EXIT.ok;
}

function warnAboutHosts(output: Output, hosts: readonly string[] = []): void {
  for (const host of hosts.filter((each) => !EFFECTIVE_HOST.test(each))) {
    output.warn(
      `the host ${host} matches no client: use an IPv4 address, or an IPv6 address with all eight groups`,
    );
  }
}

export async function addAcls(context: Context): Promise<number> {
  const { output, flags } = context;
  const acls = distinct(bindingsOf(flags));
  warnAboutHosts(output, flags.host);
  if (flags.dryRun === true) return report(context, 'added', acls);
  await using admin = connectAdmin(context);
  const outcomes = await admin.createAcls(acls).settled();
  const added = acls.filter((_, index) => !(outcomes.get(index) instanceof KafkaError));
  return report(context, 'added', added, outcomes.values());
}

export async function deleteAcls(context: Context): Promise<number> {
  const { flags } = context;
  const filters = filtersOf(flags, 'LITERAL');
  if (filters.some(({ principal, resourceType }) => principal === undefined && resourceType === undefined))
    throw new UsageError('specify --principal or a resource, such as --topic or --cluster');
  await using admin = connectAdmin(context);
  const outcomes =
    flags.dryRun === true
      ? [await matching(admin, filters)]
      : [...(await admin.deleteAcls(filters).settled()).values()];
  const acls = distinct(outcomes.flatMap((outcome) => (outcome instanceof KafkaError ? [] : outcome)));
  const hasFailed = outcomes.some((outcome) => outcome instanceof KafkaError);
  if (acls.length === 0 && !hasFailed && flags.ifExists !== true)
    throw new CliError('no ACL matches: see acl list, and add --pattern prefixed for a prefix');
  return report(context, 'deleted', acls, outcomes);
}
