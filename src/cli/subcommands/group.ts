import { unlistedGroupsWarning } from '../../clients/kafka/admin/unlisted-groups.ts';
import { type ConnectionFlags, connectAdmin } from './connection.ts';
import { reportItems } from './items.ts';
import { EXIT, type SubcommandContext, UsageError } from './subcommand.ts';

interface GroupFlags extends ConnectionFlags {
  readonly state?: readonly string[];
  readonly type?: readonly string[];
}

type Context = SubcommandContext<GroupFlags>;

const TYPES = ['classic', 'consumer', 'share', 'streams'];
const STATES = [
  'Empty',
  'Stable',
  'PreparingRebalance',
  'CompletingRebalance',
  'Assigning',
  'Reconciling',
  'NotReady',
  'Dead',
];

export async function listGroups(context: Context): Promise<number> {
  const { output, flags, signal } = context;
  const { state: states = [], type: types = [] } = flags;
  const unknown = types.find((type) => !TYPES.includes(type.toLowerCase()));
  if (unknown !== undefined) throw new UsageError(`--type ${unknown}: specify ${TYPES.join(', ')}`);
  for (const state of states) {
    if (!STATES.some((known) => known.toLowerCase() === state.trim().toLowerCase()))
      output.warn(`--state ${state} matches no group: the states are ${STATES.join(', ')}`);
  }
  await using admin = connectAdmin(context);
  const listed = [...(await admin.listGroups({ signal, states, types }))];
  const warning = await unlistedGroupsWarning(admin, { signal });
  if (warning !== undefined) output.warn(`${warning}. Run "streamkeeper doctor" for the cause`);
  const groups = listed
    .sort((a, b) => (a.groupId < b.groupId ? -1 : 1))
    .map(({ groupId, protocolType, state, type }) => ({
      group: groupId,
      type: type ?? null,
      protocol: protocolType,
      state: state ?? null,
    }));
  output.result({ groups }, () => {
    output.table(
      ['GROUP', 'TYPE', 'PROTOCOL', 'STATE'],
      groups.map(({ group, type, protocol, state }) => [
        group,
        type,
        protocol === '' ? null : protocol,
        state,
      ]),
    );
  });
  return EXIT.ok;
}

export async function deleteGroups(context: Context): Promise<number> {
  const { output, args, signal } = context;
  await using admin = connectAdmin(context);
  const outcomes = await admin.deleteGroups(args, { signal }).settled();
  return reportItems(output, 'groups', outcomes, (name) => `deleted group ${name}`);
}
