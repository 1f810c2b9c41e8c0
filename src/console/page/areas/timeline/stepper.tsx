import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Timeline } from '../../../api/timeline.ts';
import { currentAddress } from '../../common/address.ts';
import { call } from '../../common/calls.ts';
import { useAction } from '../../common/hooks.ts';
import { count } from '../../ui/format.ts';
import { Trouble } from '../../ui/notices.tsx';
import { change, filterOf, type Place } from '../events/place.ts';
import { t } from '../events/texts.ts';

/** Moves through the rows of the timeline. The position after the newest row is the present. */
export function Stepper({ place, timeline }: { place: Place; timeline: Timeline }) {
  const { total } = timeline.page;
  // The timeline lags behind quick key presses, so the next step counts from the last one that was asked for.
  const [wanted, setWanted] = useState<number>();
  const moves = useRef({ latest: 0, isPending: false });
  const action = useAction();
  useLayoutEffect(() => {
    if (!moves.current.isPending) setWanted(undefined);
  }, [timeline]);
  const position = Math.min(total, wanted ?? timeline.step ?? total);
  const moveTo = (to: number) => {
    const step = Math.max(0, Math.min(total, to));
    const move = ++moves.current.latest;
    moves.current.isPending = true;
    setWanted(step);
    void action.run(async () => {
      try {
        const filter = filterOf(place);
        const { at } = step === total ? { at: null } : await call('timeline.step', { filter, step });
        const now = currentAddress();
        if (move !== moves.current.latest || ![place.view, ''].includes(now.view)) return;
        change({ view: place.view, query: now.query }, { at: at ?? undefined });
      } finally {
        if (move === moves.current.latest) moves.current.isPending = false;
      }
    });
  };
  useLayoutEffect(() => {
    const targets: Partial<Record<string, number>> = {
      ArrowLeft: position - 1,
      ArrowRight: position + 1,
      Escape: total,
    };
    const onKey = (event: KeyboardEvent) => {
      const to = targets[event.key];
      if (to === undefined || event.ctrlKey || event.metaKey || event.altKey || event.shiftKey) return;
      const ownKeys = 'input:not([type=range]), textarea, select, dialog';
      if (event.target instanceof Element && event.target.closest(ownKeys)) return;
      event.preventDefault();
      moveTo(to);
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  });
  const isLive = position === total;
  const label = isLive ? t.live : t.stepOf(count(position + 1), count(total));
  return (
    <>
      <div class="row stepper" title={t.keys}>
        <button type="button" disabled={position <= 0} onClick={() => moveTo(position - 1)}>
          {t.earlier}
        </button>
        <input
          type="range"
          aria-label={t.position}
          aria-valuetext={label}
          min={0}
          max={total}
          value={position}
          onInput={(event) => moveTo(event.currentTarget.valueAsNumber)}
        />
        <button type="button" disabled={isLive} onClick={() => moveTo(position + 1)}>
          {t.later}
        </button>
        {(!isLive || place.rewoundMs === undefined) && (
          <span class={isLive ? 'badge' : 'badge warn'}>{label}</span>
        )}
      </div>
      <Trouble failure={action.failure} />
    </>
  );
}
