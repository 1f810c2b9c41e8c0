import { useState } from 'preact/hooks';
import { type LabState, SAMPLE_GROUP, type SampleConsumer, type SampleProducer } from '../../../api/lab.ts';
import { call } from '../../common/calls.ts';
import { count } from '../../ui/format.ts';
import { TextInput } from '../../ui/forms.tsx';
import { Text } from '../../ui/text.tsx';
import type { Act } from './server-buttons.tsx';
import { t } from './texts.ts';

export function SampleClients({ state, act }: { state: LabState; act: Act }) {
  const [group, setGroup] = useState(SAMPLE_GROUP);
  return (
    <section class="card stack">
      <h2>{t.clients}</h2>
      <ul class="lab-clients">
        {state.producers.map((producer) => (
          <ProducerItem key={producer.name} producer={producer} />
        ))}
        {state.consumers.map((consumer) => (
          <ConsumerItem key={consumer.name} consumer={consumer} act={act} />
        ))}
      </ul>
      <form
        class="row"
        onSubmit={(event) => {
          event.preventDefault();
          act(() => call('lab.addConsumer', { group }));
        }}
      >
        <span class="faint">{t.group}</span>
        <TextInput aria-label={t.group} text={group} onText={setGroup} size={10} required />
        <button type="submit">{t.addConsumer}</button>
      </form>
    </section>
  );
}

function ProducerItem({ producer }: { producer: SampleProducer }) {
  const { name, topic, acks, acknowledged, pending, failed, failure } = producer;
  return (
    <li data-client={name}>
      <span>
        <strong>{name}</strong> <small>{t.writes(topic, `${acks}`)}</small>
      </span>
      <small class="row">
        {t.acknowledged(count(acknowledged))}
        {/* One record is often in flight. */}
        {pending > 1 && <span class="warn">{t.pending(count(pending))}</span>}
        {failed > 0 && <span class="bad">{t.failed(count(failed))}</span>}
      </small>
      <LastError failure={failure} />
    </li>
  );
}

function ConsumerItem({ consumer, act }: { consumer: SampleConsumer; act: Act }) {
  const { name, group, topic, partitions, received, failure } = consumer;
  const assigned = partitions.map((partition) => `${topic}-${partition}`).join(', ') || t.noPartitions;
  return (
    <li data-client={name}>
      <span>
        <strong>{name}</strong>{' '}
        <small>
          {t.inGroup} <Text>{group}</Text>
        </small>
      </span>
      <small>
        {t.received(count(received))} · {assigned}
      </small>
      <div class="row server-actions">
        {[false, true].map((kill) => (
          <button
            key={kill}
            type="button"
            class={kill ? 'destructive' : undefined}
            aria-label={`${kill ? t.kill : t.remove} ${name}`}
            onClick={() => act(() => call('lab.removeConsumer', { name, kill }))}
          >
            {kill ? t.kill : t.remove}
          </button>
        ))}
      </div>
      <LastError failure={failure} />
    </li>
  );
}

function LastError({ failure }: { failure: string | null }) {
  if (failure === null) return null;
  return (
    <small class="bad">
      <Text>{failure}</Text>
    </small>
  );
}
