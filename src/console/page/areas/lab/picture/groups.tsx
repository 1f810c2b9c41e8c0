import { useContext, useState } from 'preact/hooks';
import { SAMPLE_GROUP } from '../../../../api/lab.ts';
import { lagOf } from '../../../../api/lab-display.ts';
import type { LabGroup, LabPicture } from '../../../../api/lab-picture.ts';
import { call } from '../../../common/calls.ts';
import { count } from '../../../ui/format.ts';
import { TextInput } from '../../../ui/forms.tsx';
import { Text } from '../../../ui/text.tsx';
import { t as common } from '../../picture/texts.ts';
import { ActContext } from '../common/act.ts';
import { clientAnchor, OTHER_CLIENTS } from '../common/anchors.ts';
import { t } from '../common/texts.ts';
import { Waits } from '../common/waits.tsx';
import { ConsumerControls, Deliveries, LastRead } from './clients.tsx';

/** The lag that fills half of the bar. The bar never becomes full, so that any growth shows. */
const HALF_BAR_LAG = 50;
const MAX_WAITING_BOXES = 900;

export function Groups({ picture }: { picture: LabPicture }) {
  const { groups, consumers, subject } = picture;
  const act = useContext(ActContext);
  const [name, setName] = useState(SAMPLE_GROUP);
  const joining = [...new Set(consumers.map(({ group }) => group))]
    .filter((id) => !groups.some((group) => group.id === id && group.storage === 'kafka'))
    .map(
      (id): LabGroup => ({
        id,
        storage: 'kafka',
        state: 'rebalancing',
        members: [],
        offsets: [],
        waits: [{ cause: 'rebalance', members: [] }],
      }),
    );
  return (
    <section class="lab-groups" tabIndex={-1}>
      <div class="row lab-title" data-anchor={OTHER_CLIENTS.consumers}>
        <h2>{common.groups}</h2>
      </div>
      <form
        class="row"
        onSubmit={(event) => {
          event.preventDefault();
          if (name.trim() === '') setName('');
          else act(() => call('lab.addConsumer', { group: name, topic: subject.topics[0] }));
        }}
      >
        <TextInput aria-label={t.group} text={name} onText={setName} required />
        <button type="submit">{t.addConsumer}</button>
      </form>
      {[...groups, ...joining].map((group) => (
        <Group key={`${group.storage} ${group.id}`} group={group} picture={picture} />
      ))}
    </section>
  );
}

/** A small box for each record that the slowest group has yet to commit. A lone partition leaves room for them. */
export function WaitingRecords({ picture }: { picture: LabPicture }) {
  const lags = picture.groups.flatMap((group) => {
    const lag = lagOf(group, picture);
    return lag === undefined ? [] : [{ id: group.id, lag }];
  });
  const [slowest] = lags.sort((a, b) => b.lag - a.lag);
  if (slowest === undefined) return null;
  return (
    <div class="lab-waiting">
      <p>
        <Text>{t.waitingFor(slowest.id, count(slowest.lag))}</Text>
      </p>
      {Array.from({ length: Math.min(slowest.lag, MAX_WAITING_BOXES) }, (_, at) => (
        <i key={at} />
      ))}
      {slowest.lag > MAX_WAITING_BOXES && (
        <small>{common.more(count(slowest.lag - MAX_WAITING_BOXES))}</small>
      )}
    </div>
  );
}

function Group({ group, picture }: { group: LabGroup; picture: LabPicture }) {
  const { id, storage, state, members, offsets } = group;
  const consumers = picture.consumers.filter((each) => each.group === id && storage === 'kafka');
  const names = new Set([
    ...members,
    ...consumers.map(({ name }) => name),
    ...offsets.map(({ owner }) => owner),
  ]);
  const lag = lagOf(group, picture);
  return (
    <div class="server" data-state={group.waits.length === 0 ? 'good' : 'warn'} data-group={id}>
      <div class="row">
        <strong>
          <Text>{id}</Text>
        </strong>
        <span class="lab-lag">
          {lag !== undefined && <i style={{ width: `${(100 * lag) / (lag + HALF_BAR_LAG)}%` }} />}
        </span>
        <span data-lag={lag}>{lag === undefined ? t.noCommit : t.lag(count(lag))}</span>
      </div>
      <small>
        {state === 'stable' ? (
          t.storedIn(storage === 'kafka' ? '__consumer_offsets' : 'ZooKeeper')
        ) : (
          <b class="warn">{t[state]}</b>
        )}
      </small>
      <ul>
        {[...names].map((name) => {
          const consumer = consumers.find((each) => each.name === name);
          if (consumer && picture.subject.hasDeliveries) return <Deliveries key={name} consumer={consumer} />;
          const owned = offsets.filter(({ owner }) => owner === name);
          return (
            <li key={name} class="lab-member" data-client={name} data-anchor={name && clientAnchor(name)}>
              <div class="row between">
                <Text>{name ?? t.noOwner}</Text>
                {consumer && <LastRead consumer={consumer} />}
              </div>
              <div class="row">
                {owned.map(({ topic, partition, committed }) => (
                  <span key={`${topic}-${partition}`} class="assigned" title={t.committedOffset}>
                    {topic}-{partition} ▲{committed ?? '–'}
                  </span>
                ))}
                {owned.length === 0 && <small>{common.idle}</small>}
              </div>
              {consumer && <ConsumerControls consumer={consumer} />}
            </li>
          );
        })}
      </ul>
      <Waits waits={group.waits} partitions={picture.partitions} />
    </div>
  );
}
