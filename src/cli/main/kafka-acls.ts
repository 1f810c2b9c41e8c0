import { type AclsOptions, kafkaAclsOptions as specs } from '../options/kafka-acls.ts';
import { introduction } from '../tool/introductions.ts';
import { forbidBeside, parseToolArgs, requireOptions, runTool, uncaught, usageExit } from '../tool/tool.ts';

const DEPRECATION =
  'Warning: direct access to the ACLs in ZooKeeper is deprecated. Connect with --bootstrap-server.';

/** Rejects conflicting options. Throws ToolExit with the usage. */
function check(options: AclsOptions): void {
  const has = (name: keyof typeof specs): boolean => options.has(name);
  const refuse = (when: boolean, message: string): void => {
    if (when) throw usageExit(specs, message);
  };
  const isByBroker = has('bootstrap-server');
  refuse(
    isByBroker && has('authorizer'),
    '--bootstrap-server conflicts with --authorizer: remove one of them',
  );
  if (!isByBroker) {
    requireOptions(specs, options, ['authorizer-properties']);
    console.error(DEPRECATION);
  }
  refuse(
    has('command-config') && !isByBroker,
    '--command-config configures a broker connection: add --bootstrap-server',
  );
  refuse(
    has('authorizer-properties') && isByBroker,
    '--authorizer-properties conflicts with --bootstrap-server: remove one of them',
  );
  const actions = (['add', 'remove', 'list'] as const).filter(has);
  refuse(actions.length !== 1, 'Choose one action: --list, --add, --remove. ');
  const grants = ['allow-host', 'allow-principal', 'deny-host', 'deny-principal'] as const;
  forbidBeside(specs, options, 'list', ['producer', 'consumer', ...grants]);
  forbidBeside(specs, options, 'producer', ['operation', 'deny-principal', 'deny-host']);
  forbidBeside(specs, options, 'consumer', ['operation', 'deny-principal', 'deny-host']);
  refuse(has('principal') && !has('list'), '--principal needs --list');
  refuse(has('producer') && !has('topic'), '--producer needs --topic');
  refuse(has('idempotent') && !has('producer'), '--idempotent needs --producer');
  const isOfProducer = !has('producer') && (has('cluster') || has('transactional-id'));
  refuse(
    has('consumer') && (!has('topic') || !has('group') || isOfProducer),
    '--consumer needs --topic and --group. For --cluster or --transactional-id, add --producer.',
  );
}

/** `kafka-acls.sh`: adds, removes and lists ACLs. */
export const finished = runTool(async (args) => {
  const options: AclsOptions = parseToolArgs(specs, introduction('kafka-acls'), args);
  check(options);
  const { runAcls } = await import('../kafka/acls.ts');
  await runAcls(options, (message) => usageExit(specs, message));
  return 0;
}, uncaught);
