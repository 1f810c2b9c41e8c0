import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ReplayStatus } from '../../../../api/lab-replay.ts';
import type { LabFrame } from '../../../../api/lab-simulation.ts';
import { pageLab } from '../../../common/page-lab.ts';

/** At high speeds, a message arrives in nearly every frame. */
const MIN_CALLBACK_GAP_MS = 100;

const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');

/** Calls `onFrame` in each animation frame. Never calls it in the live lab. */
export function useEachFrame(onFrame: (frame: LabFrame, realMs: number) => void): void {
  const latest = useRef(onFrame);
  latest.current = onFrame;
  useLayoutEffect(() => {
    const simulation = pageLab?.simulation;
    if (simulation === undefined) return;
    const again = (realMs: number): void => {
      request = requestAnimationFrame(again);
      latest.current(simulation.frame(), realMs);
    };
    let request = requestAnimationFrame(again);
    return () => cancelAnimationFrame(request);
  }, []);
}

/** The time and the messages in flight. Renders the component whenever they change. Undefined in the live lab. */
export function useFrame(): LabFrame | undefined {
  const [shown, show] = useState(() => pageLab?.simulation.frame());
  useEachFrame((frame) => {
    if (shown === undefined || keyOf(frame) !== keyOf(shown)) show(frame);
  });
  if (shown === undefined || !reducedMotion.matches) return shown;
  return { ...shown, messages: shown.messages.map((message) => ({ ...message, progress: 0.5 })) };
}

function keyOf({ messages, ...rest }: LabFrame): string {
  return [...Object.values(rest), messages.length, messages[0]?.progress].join();
}

/** Calls back after a shown message was sent or has arrived, and after a step. */
export function useOnMessage(callback: () => void): void {
  const last = useRef({ revision: pageLab?.simulation.frame().revision, realMs: 0 });
  useEachFrame(({ revision, isPaused }, realMs) => {
    if (revision === last.current.revision) return;
    if (!isPaused && realMs - last.current.realMs < MIN_CALLBACK_GAP_MS) return;
    last.current = { revision, realMs };
    callback();
  });
}

export function useIsPaused(): boolean {
  const [isPaused, setPaused] = useState(false);
  useEachFrame((frame) => setPaused(frame.isPaused));
  return isPaused;
}

/** The time of the shown moment after a step back, and otherwise undefined. */
export function useRewoundMs(): number | undefined {
  const [rewoundMs, setRewoundMs] = useState<number>();
  useEachFrame(({ nowMs }) => setRewoundMs(pageLab?.replay.status().isRewound ? nowMs : undefined));
  return rewoundMs;
}

/** Renders the component whenever the status changes. Undefined in the live lab. */
export function useReplayStatus(): ReplayStatus | undefined {
  const status = pageLab?.replay.status();
  const [, setRendered] = useState(JSON.stringify(status));
  useEachFrame(() => setRendered(JSON.stringify(pageLab?.replay.status())));
  return status;
}
