/**
 * The warnings and usage errors in the compared cases whose words differ from Apache's: a pattern that
 * identifies Apache's message, and our text. In a pattern, `…` skips text and `%` captures a value for `$1`,
 * `$2` and so on. Entries apply in order. Results and other strings that programs match do not belong here.
 */
const REWORDED: readonly (readonly [apache: string, ours: string])[] = [
  ['Command must include…action:', 'Choose one action:'],
  ['Option combination "%" can…option "[%]"', 'Remove --$2 or one of $1: they conflict'],
  ['Option "[%]" can…with option "[%]"', '--$1 conflicts with --$2: remove one of them'],
  ['Option "[%]" can…with action "[%]"', '--$1 does not apply to --$2: remove it'],
  [' (the kafka-configs CLI…option)', '. Change the settings of a topic with kafka-configs.sh'],
  [
    'Please provide valid…host2:9092',
    'An address has no port: write HOST:PORT, with commas between addresses',
  ],
  ['Found multiple arguments for option %, but…one', '--$1 takes one value: remove the others'],
  ['Option(s) [%] are unavailable…line', 'The chosen action does not use [$1]: see --help for its options'],
  [
    'Warning: support for ACL…client.',
    'Warning: direct access to the ACLs in ZooKeeper is deprecated. Connect with --bootstrap-server.',
  ],
  ['--zookeeper is deprecated and…Kafka.', '--zookeeper is deprecated.'],
  [
    'Use --bootstrap-server instead…connect to.',
    'When a broker is running, connect with --bootstrap-server.',
  ],
  ['Only one of --% or --% must be specified', '--$1 conflicts with --$2: remove one of them'],
  ['At most one of --% and --% may…specified', '--$1 conflicts with --$2: remove one of them'],
  [
    'The --command-config option can…server option',
    '--command-config configures a broker connection: add --bootstrap-server',
  ],
  [
    'The --authorizer-properties option can…authorizer option',
    '--authorizer-properties conflicts with --bootstrap-server: remove one of them',
  ],
  ['The --% option is only…if --% is set', '--$1 needs --$2'],
  ['With --producer you…--topic', '--producer needs --topic'],
  [
    'With --consumer you…specified.',
    '--consumer needs --topic and --group. For --cluster or --transactional-id, add --producer.',
  ],
  ['You must specify one of:…ACLs.', 'The ACL has no principal: add --allow-principal or --deny-principal.'],
  [
    'You must provide…Token ID>',
    'The ACL has no resource: name one, for example with --topic, --group or --cluster.',
  ],
  ["A '--resource-pattern-type' value of '%'", 'The pattern type $1'],
  [
    'is not valid when adding acls.',
    'is a filter: add ACLs with --resource-pattern-type literal or prefixed.',
  ],
  [
    'Cannot invoke "String.equalsIgnoreCase…is null',
    'The input ended without an answer: add --force to skip the question',
  ],
  [
    'Invalid entity type %, the…one of % with a % argument',
    'Invalid entity type $1: with $3, choose from $2',
  ],
  ['At least one entity…specified', 'The entity type is missing: add --entity-type'],
  ["Only 'users' and…together", 'Too many entity types: give one, or the pair users and clients'],
  [
    '--entity-{type,name,default} should…flags',
    'Options such as --topic and --user replace the --entity options: use one form',
  ],
  ['One of the required --…specified', 'The cluster address is missing: add --bootstrap-server'],
  [
    'Only one of --bootstrap-server, …specified',
    '--bootstrap-server, --bootstrap-controller and --zookeeper conflict: keep one',
  ],
  [
    '--bootstrap-server must be specified for --all',
    '--all asks a broker: replace --zookeeper with --bootstrap-server',
  ],
  [
    'Only the --zookeeper…file option.',
    '--zk-tls-config-file needs --zookeeper. For TLS to a broker, use --command-config.',
  ],
  ['The entity name for % must…broker id, but it is:', 'Name $1 by numeric broker id. Not a number:'],
  ['The entity name for % must…host, but it is:', 'Name $1 by IP address or host name. Unknown host:'],
  ['an entity name must…with --% of', 'Add --entity-name to $1'],
  ['an entity-name or default…or ips', '--alter needs --entity-name or --entity-default'],
  [
    'At least one of --add-config…--alter',
    'Nothing to alter: use --add-config, --add-config-file or --delete-config',
  ],
  ['An entity name must…type', 'Each --entity-type needs its own --entity-name or --entity-default'],
  [
    'entity config: all configs to be…"key=val".',
    'entity config: write each setting as KEY=VALUE, and a list as KEY=[A,B].',
  ],
  ['all configs to be…"key=val".', 'write each setting as KEY=VALUE.'],
  [
    'The configuration message.format.version=% is…4.0.',
    'message.format.version=$1 is deprecated, and has no effect with a broker protocol of 3.0 or later, or one older than this format. Remove the setting.',
  ],
  [
    'The use of --entity-default…server.',
    'The default user has no SCRAM credentials: name a user with --entity-name.',
  ],
  [
    "Only % configs can be % for '%' using…names:",
    'The entity type $3 has only $1 settings. Correct these names, which cannot be $2:',
  ],
  ['Exactly one of --include/…required.', 'Choose the topics with either --topic or --include.'],
  ['--whitelist is DEPRECATED…specified.', '--whitelist is the deprecated name of --include.'],
  ['The % is required when % is specified.', '--$2 needs --$1.'],
  ['Options group and partition…together.', '--partition reads without a group: remove it or the group id.'],
  ['Options from-beginning and…together.', '--from-beginning conflicts with --offset: remove one of them.'],
  [
    "The provided offset value '%' is…long.",
    'Invalid --offset $1: write earliest, latest or a number from 0.',
  ],
  [
    'The group ids provided…group ids:',
    '--group and the group.id settings name different groups. Keep one of',
  ],
  ["Can't simultaneously specify %, please…option", '$1 conflict: remove one of them'],
  ['is deprecated and will…next major release.', 'is a deprecated name.'],
  ['Option [describe] takes one…[list]', '--describe needs one of [all-groups], [group]'],
  ['Option [delete-offsets] takes…[all-groups], [group]', '--delete-offsets needs [group], [topic]'],
  ['Option [%] takes one of these options:', '--$1 needs one of'],
  ['Option [%] takes the following options:', '--$1 needs'],
  ['Option [%] takes the option:', '--$1 needs'],
  ['Option [delete] takes the options', '--delete needs'],
  ['Option [delete] takes either…both.', '--group conflicts with --all-groups: remove one of them.'],
  [
    'Option [delete] does not…[topic]',
    '--delete removes a whole group: for one --topic, use --delete-offsets.',
  ],
  [
    'The consumer does not support…group.',
    '--delete removes a whole group: for one --topic, use --delete-offsets.',
  ],
  ['Option [describe] takes at most…options:', '--describe shows one view: choose from'],
  [
    'Option [describe] does not…[state]',
    'A value for --state filters --list: remove the value with --describe',
  ],
  ['Option [reset-offsets] only…[dry-run]', '--execute conflicts with --dry-run: remove one of them'],
  [
    'WARN: No action will…prompting.',
    'WARN: This is a dry run. Add --execute to change the offsets, or --dry-run to hide this warning.',
  ],
  ['One of the reset scopes…--topic.', '--reset-offsets needs --topic or --all-topics.'],
  ["Option '[reset-offsets]' requires…scenarios:", '--reset-offsets needs a target. Add one of'],
  [
    'Cannot shift offset for partition % since…offset',
    '$1 has no committed offset for --shift-by: set one with --to-offset',
  ],
  [
    'New offset (%) is % offset for topic partition %. Value…to',
    '$3: the target $1 is $2 offset, so the reset uses',
  ],
  [
    'Warn: Partition % from topic % is empty.…offset.',
    'Warn: $2-$1 has no record at or after that time, so the reset uses its end offset.',
  ],
  ['Encounter some partition…details:', 'Some offsets were not deleted. The table gives the reasons:'],
  ['Encounter some unknown error:', 'The offsets were not deleted:'],
  ['Error parsing timestamp. It…format', 'The timestamp has no time of day: write YYYY-MM-DDTHH:mm:ss.SSS'],
  ['option [threads] and…test', '--threads and --num-fetch-threads have no effect: remove them'],
  ['--group-type must be…type.', 'Unknown --group-type: write classic, consumer, share or streams.'],
  ['One and only one…required:', 'Choose the partitions with exactly one of these options:'],
  ['Option partition is only…used', '--partition needs --topic'],
  [
    'Either --producer-props or…specified.',
    'The producer has no settings. Add --producer-props or --producer.config.',
  ],
  ['This tool is deprecated…release.', 'Apache Kafka has deprecated this command.'],
  ['if specified, is either…topic.', 'matches no topic: compare it with kafka-topics.sh --list.'],
  [
    'The target time for partition % is %. The…negative.',
    'Invalid --time $2 for $1: write a timestamp, -1 (latest) or -2 (earliest).',
  ],
  ['--topic or --topic-id is required…a topic', '--describe with --if-exists needs --topic or --topic-id'],
  ['Only topic id will…ZERO_UUID', '--topic is ignored beside a nonzero --topic-id: give only one of them'],
  [
    'Due to limitations in…both.',
    'Due to limitations in metric names, topics that differ only in periods and underscores collide. Use just one of these characters in your names.',
  ],
  [
    'The replication factor must be between 1 and % inclusive',
    '--replication-factor is out of range: write a number from 1 to $1',
  ],
  ['The partitions must…than 0', '--partitions is too low: write 1 or more'],
  [
    'Malformed time argument %. Please…format timestamp',
    'Invalid --time $1: write milliseconds since 1970, latest, earliest, max-timestamp, earliest-local or latest-tiered',
  ],
  [
    '--partitions expects…received:',
    'Write --partitions as numbers with commas, such as 0,2. Invalid value:',
  ],
  [
    '--topic-partitions cannot…--partitions',
    '--topic-partitions replaces --topic and --partitions: use one form',
  ],
  [
    'The given brokers…list: %. Current existent brokers:',
    '--broker-list names unknown brokers: $1. Choose from',
  ],
  ['The `find-hanging` command…search', 'Tell find-hanging where to look: add --topic or --broker-id'],
  ['The --partition argument…provided', '--partition needs --topic'],
  [
    'The transaction to abort…older brokers)',
    'No transaction is named: add --start-offset. Brokers before 3.0 need --producer-id, --producer-epoch and --coordinator-epoch instead',
  ],
  [
    'Could not find any open…offset % on partition',
    'No open transaction begins at offset $1: look up the offset with describe-producers for',
  ],
  ['. Enable debug logging…detail.', '.'],
  ['You must specify at least…feature to', 'No feature is named: add --feature to'],
  [
    'You must run --verify…removed.',
    'The throttle stays until --verify finds the reassignment complete. Repeat --verify until then.',
  ],
  [
    'No JAAS configuration…property % or…keystore.location',
    'The command has no ZooKeeper credentials. Name a JAAS file with -D$1 in KAFKA_OPTS, or a file with TLS and keystore settings with --zk-tls-config-file',
  ],
  ['The following secure root…ZooKeeper:', 'These znodes of a Kafka cluster are missing:'],
  ['That might be due…the command.', 'Check the chroot in --zookeeper.connect.'],
  ['Latency testing requires…or all', 'The test waits for each acknowledgement: set acks to 1 or all'],
];

function compile(pattern: string): RegExp {
  const literal = pattern.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
  return new RegExp(literal.replaceAll('…', '.*?').replaceAll('%', '(.+?)'), 'g');
}

const RULES = REWORDED.map(([apache, ours]) => ({ apache: compile(apache), ours }));

/** Returns the line that our command must print where Apache's prints `line`. */
export function reworded(line: string): string {
  return RULES.reduce((text, { apache, ours }) => text.replace(apache, ours), line);
}
