import './disposal.ts';
import { PAGE_LAB } from '../../console/api/lab-simulation.ts';
import type { Log, LogFields } from '../../env/log.ts';
import { openSimulatedLab } from '../simulated/simulated-lab.ts';
import { syncFragment, takeLink } from './fragment.ts';
import { browserTurns } from './turns.ts';

declare const document: {
  readonly hidden: boolean;
  querySelector(selector: string): { readonly content: string } | null;
};
declare function addEventListener(type: 'hashchange', listener: () => void): void;
declare function requestAnimationFrame(callback: (timeMs: number) => void): void;
declare function reportError(error: unknown): void;

/** Starts the lab of the HTML file. The page may load once this resolves. */
export async function startInBrowser(): Promise<void> {
  const host = { nowMs: Date.now, nextTurn: browserTurns(), log: errorLog({}), build: buildId() };
  const lab = await openSimulatedLab(host, takeLink());
  // The page then says that the lab has no cluster.
  lab.started.catch(reportError);
  Reflect.set(globalThis, PAGE_LAB, lab);
  addEventListener('hashchange', () => syncFragment(lab));
  let lastMs: number | undefined;
  const onFrame = (timeMs: number): void => {
    requestAnimationFrame(onFrame);
    // Some browsers give a hidden tab a few frames.
    if (!document.hidden) lab.tick(timeMs - (lastMs ?? timeMs));
    lastMs = timeMs;
    syncFragment(lab);
  };
  requestAnimationFrame(onFrame);
}

/** The start of the script's hash, which the build has written into the page. */
function buildId(): string {
  return document.querySelector('meta[name=build]')?.content ?? 'unknown';
}

/** Logs the servers' errors, as `streamkeeper lab` does. They are warnings here, because the reader causes them. */
function errorLog(bound: LogFields): Log {
  const ignore = (): void => undefined;
  return {
    trace: ignore,
    debug: ignore,
    info: ignore,
    warn: ignore,
    error: (text, fields) => console.warn(text, { ...bound, ...fields }),
    child: (fields) => errorLog({ ...bound, ...fields }),
    isEnabled: (level) => level === 'error',
  };
}
