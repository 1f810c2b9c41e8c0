import { useEffect, useState } from 'preact/hooks';
import { call } from '../../common/calls.ts';
import { useAbout, useAction, useRead } from '../../common/hooks.ts';
import { count } from '../../ui/format.ts';
import { Trouble } from '../../ui/notices.tsx';
import { t } from './texts.ts';

const COLOURS = { running: '', done: 'good', stopped: 'warn', failed: 'bad' } as const;

/** Shows the copy progress of a cloned topic. Renders nothing for other topics. */
export function CopyProgress({ name, onEnd }: { name: string; onEnd(): void }) {
  const [isRunning, setRunning] = useState(false);
  const { data: copy } = useRead('topicCopy', { name }, isRunning ? { everyMs: 500 } : {});
  const { isReadOnly } = useAbout();
  const action = useAction();
  useEffect(() => {
    if (isRunning) onEnd();
    setRunning(copy?.state === 'running');
  }, [copy?.state]);
  if (!copy) return null;
  return (
    <>
      <p class={`notice ${COLOURS[copy.state]}`} role="status">
        {t[copy.state](count(copy.records), copy.source)}
        {isRunning && <progress value={copy.progress} aria-label={t.records} />}
        {isRunning && !isReadOnly && (
          <button type="button" onClick={() => action.run(() => call('stopTopicCopy', { name }))}>
            {t.stop}
          </button>
        )}
      </p>
      <Trouble failure={copy.failure ?? action.failure} />
    </>
  );
}
