import type { PictureGroup, PictureMember } from '../../../api/picture.ts';
import { href } from '../../common/address.ts';
import { count } from '../../ui/format.ts';
import { Text } from '../../ui/text.tsx';
import { Age, StateMark } from './marks.tsx';
import { t } from './texts.ts';

function Member({ member: { memberId, clientId, partitions, assignment } }: { member: PictureMember }) {
  return (
    <li class="member">
      <strong>
        <Text>{clientId || memberId}</Text>
      </strong>
      <span class="row">
        {assignment.map(({ topic, partition }) => (
          <span key={`${topic}-${partition}`} class="assigned">
            <Text>{`${topic}-${partition}`}</Text>
          </span>
        ))}
        {partitions === 0 && <small>{t.idle}</small>}
        {partitions > assignment.length && <small>{t.more(count(partitions - assignment.length))}</small>}
      </span>
    </li>
  );
}

export function GroupNode({ group }: { group: PictureGroup }) {
  const { id, state, coordinator, members, memberCount, ageMs } = group;
  const isCurrent = state !== null && ageMs === undefined;
  const tone = state === 'Stable' ? 'good' : state === 'Empty' ? 'faint' : 'warn';
  return (
    <li class="server" data-state={isCurrent ? tone : 'unreachable'} data-group={id}>
      <div class="row between">
        <strong>
          <a href={href('group', { id })}>
            <Text>{id || '""'}</Text>
          </a>
        </strong>
        {isCurrent ? (
          <span class={`badge ${tone}`}>
            <Text>{state}</Text>
          </span>
        ) : (
          <StateMark state="unreachable" />
        )}
      </div>
      <small>
        {coordinator !== null && t.coordinator(coordinator)} <Age ageMs={ageMs} />
      </small>
      <ul class="members">
        {members.map((member) => (
          <Member key={member.memberId} member={member} />
        ))}
      </ul>
      {memberCount === 0 && state !== null && <small>{t.noMembers}</small>}
      {memberCount > members.length && <small>{t.more(count(memberCount - members.length))}</small>}
    </li>
  );
}
