import { useLayoutEffect } from 'preact/hooks';
import type { LabReplay, ReplayNotice } from '../../../../api/lab-replay.ts';
import type { Address } from '../../../common/address.ts';
import { pageLab } from '../../../common/page-lab.ts';
import type { View } from '../../../common/view.ts';
import { change } from '../../events/place.ts';
import { t as events } from '../../events/texts.ts';
import { useEachFrame, useReplayStatus } from '../common/frame.ts';
import { INSTRUCTIONS } from '../lessons/instructions.ts';
import { t } from './replay-texts.ts';

/** Adds the progress and the notices of replays to the lab's page. The live lab has none. */
export function WithReplay({ Page, query: whole }: Pick<View, 'Page'> & Pick<Address, 'query'>) {
  // The page's own links must not have the lesson, because following such a link starts it.
  const query: Address['query'] = { ...whole, lesson: undefined };
  const replay = pageLab?.replay;
  const status = useReplayStatus();
  const { at } = query;
  const leaveEvent = () => change({ view: 'lab', query }, { at: undefined });
  const isOfOtherRun = at !== undefined && status?.progress === null && !replay?.hasEvent(at);
  useLayoutEffect(() => {
    if (isOfOtherRun) leaveEvent();
  }, [isOfOtherRun]);
  if (replay === undefined || status === undefined) return <Page query={query} />;
  if (status.progress !== null) return <Progress replay={replay} progress={status.progress} />;
  const continueHere = () => {
    void replay.continueFrom(at);
    leaveEvent();
  };
  return (
    <>
      <Page key={status.opened} query={isOfOtherRun ? { ...query, at: undefined } : query} />
      <div class="replay-notices stack">
        {status.notice !== null && <Notice replay={replay} {...status.notice} />}
        {(status.isRewound || at !== undefined) && (
          <p class="notice warn">
            <span role="status">{t.earlier}</span>
            <button type="button" onClick={continueHere}>
              {t.continue}
            </button>
            {at === undefined && (
              <button type="button" onClick={() => replay.showPresent()}>
                {events.present}
              </button>
            )}
          </p>
        )}
      </div>
    </>
  );
}

function Progress({ replay, progress }: { replay: LabReplay; progress: number }) {
  return (
    <section class="card stack replay-progress">
      <h1>{t.replaying}</h1>
      <progress aria-label={t.replaying} value={progress} />
      <button type="button" onClick={() => replay.stop()}>
        {t.stop}
      </button>
    </section>
  );
}

function Notice({ replay, code, lesson }: ReplayNotice & { replay: LabReplay }) {
  useEachFrame(({ isPaused }) => {
    if (code === 'replayed' && (!isPaused || replay.status().isRewound)) replay.dismissNotice();
  });
  return (
    <p class={code === 'replayed' ? 'notice' : 'notice warn'} data-replay={code}>
      <span role="alert">{t[code]}</span>
      {lesson !== undefined && (
        <button type="button" class="primary" onClick={() => void replay.open({ lesson })}>
          {t.startLesson(INSTRUCTIONS[lesson].title)}
        </button>
      )}
      <button type="button" onClick={() => replay.dismissNotice()}>
        {t.close}
      </button>
    </p>
  );
}
