import { type LabState, SKIP_MS } from '../../../api/lab.ts';
import { type Address, go, href } from '../../common/address.ts';
import { call } from '../../common/calls.ts';
import { useAbout, useAction, useRead } from '../../common/hooks.ts';
import { ChangeButton } from '../../ui/forms.tsx';
import { Facts, Heading } from '../../ui/layout.tsx';
import { Loaded, Trouble } from '../../ui/notices.tsx';
import { LivePicture } from '../picture/picture.tsx';
import type { ServerActions } from '../picture/servers.tsx';
import { PastPicture } from '../timeline/past-picture.tsx';
import { Timeline } from '../timeline/timeline.tsx';
import { Lessons } from './lessons/lessons.tsx';
import { SampleClients } from './sample-clients.tsx';
import { type Act, ServerButtons, withAllServers } from './server-buttons.tsx';
import { t } from './texts.ts';

/** The page of `streamkeeper lab`. It has its own script, which the ordinary console does not serve. */
export function LabPage({ query }: Pick<Address, 'query'>) {
  const reading = useRead('lab.state', {}, { everyMs: 1000 });
  const [change, skip] = [useAction(), useAction()];
  const act: Act = (work) => void change.run(work).then(reading.reload);
  const afterReset = () => {
    // The chosen event no longer exists.
    go(href('lab', { ...query, at: undefined, eventsFrom: undefined }), { replaces: true });
    reading.reload();
  };
  const reset = () => call('lab.reset', {}).then(afterReset);
  return (
    <div class="lab stack">
      <Heading title={t.lab}>
        <button
          type="button"
          class="primary"
          title={t.skipHint}
          disabled={skip.isBusy}
          onClick={() => void skip.run(() => call('lab.skip', {})).then(reading.reload)}
        >
          {t.skip(SKIP_MS / 1000)}
        </button>
        <ChangeButton label={t.reset} title={t.reset} verb={t.confirmReset} isDangerous onSubmit={reset}>
          <p>{t.resetHint}</p>
        </ChangeButton>
      </Heading>
      <p class="faint">{t.intro}</p>
      <Trouble failure={change.failure ?? skip.failure} />
      <Loaded reading={reading}>
        {(state) => <Columns state={state} act={act} afterReset={afterReset} query={query} />}
      </Loaded>
    </div>
  );
}

interface ColumnsProps extends Pick<Address, 'query'> {
  readonly state: LabState;
  readonly act: Act;
  afterReset(): void;
}

function Columns({ state, act, afterReset, query }: ColumnsProps) {
  const { bootstrapServers, zookeeperConnect } = useAbout();
  const actions: ServerActions = ({ kind, id }) => {
    const server = state.servers.find((each) => each.role === kind && each.id === id);
    return server && <ServerButtons server={server} act={act} />;
  };
  return (
    <div class="lab-columns">
      <Lessons state={state} onStarted={afterReset} />
      <div key={state.generation} class="stack">
        {query.at === undefined ? (
          <LivePicture
            view="lab"
            query={query}
            actions={actions}
            complete={(picture) => withAllServers(picture, state)}
          />
        ) : (
          <PastPicture view="lab" query={query} at={query.at} />
        )}
      </div>
      <div class="lab-side stack">
        <Timeline key={state.generation} view="lab" query={query} />
        <SampleClients state={state} act={act} />
        <section class="card stack">
          <h2>{t.connect}</h2>
          <Facts
            facts={[
              ['Kafka', <code key="kafka">{bootstrapServers}</code>],
              ['ZooKeeper', <code key="zookeeper">{zookeeperConnect}</code>],
            ]}
          />
        </section>
      </div>
    </div>
  );
}
