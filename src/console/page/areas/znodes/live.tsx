import { type ComponentChildren, createContext } from 'preact';
import { useContext, useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Failure } from '../../../api/call.ts';
import { MAX_WATCHED, type WatchState, type ZnodeMark } from '../../../api/znodes.ts';
import { failureOf, follow, type Input, type Output } from '../../common/calls.ts';
import { type Reading, useRead } from '../../common/hooks.ts';

/** Branches that open together ask for one stream. */
const SETTLE_MS = 40;
const RETRY_MS = 2000;
const CATCH_UP_MS = 1000;
/** For what no watch of the page tells: the children of a branch that is shut. */
const REFRESH_MS = 15_000;

interface WatchStatus {
  readonly state: WatchState | 'connecting';
  readonly failure?: Failure;
  readonly marks: ReadonlyMap<string, ZnodeMark>;
  /** Counts the interruptions: what has failed during one is read again. */
  readonly outages: number;
}

const NOTHING: WatchStatus = { state: 'connecting', marks: new Map(), outages: 0 };
const WatchStatusContext = createContext(NOTHING);
const WatchContext = createContext<(path: string) => () => void>(() => () => undefined);

/** One stream for all that its children watch, and none while the tab is hidden: a browser's tabs share six connections. */
export function Watching({ children }: { children: ComponentChildren }) {
  const [wanted, setWanted] = useState<readonly { path: string }[]>([]);
  const [heard, setHeard] = useState(NOTHING);
  const [isHidden, setHidden] = useState(document.hidden);
  const watch = useMemo(
    () => (path: string) => {
      const entry = { path };
      setWanted((all) => [...all, entry]);
      return () => setWanted((all) => all.filter((each) => each !== entry));
    },
    [],
  );
  useEffect(() => {
    const changed = () => setHidden(document.hidden);
    document.addEventListener('visibilitychange', changed);
    return () => document.removeEventListener('visibilitychange', changed);
  }, []);
  const paths = [...new Set(wanted.map(({ path }) => path).reverse())].slice(0, MAX_WATCHED).sort();
  useEffect(() => {
    if (isHidden || paths.length === 0) return;
    const left = new AbortController();
    const listen = async () => {
      let failure: Failure | undefined;
      try {
        for await (const { state, marks } of follow('watchZnodes', { paths }, left.signal))
          setHeard((before) => ({
            state,
            marks: new Map([
              ...[...before.marks].filter(([path]) => paths.includes(path)),
              ...marks.map((mark) => [mark.path, mark] as const),
            ]),
            outages: before.outages + Number(marks.length > 0 && isInterrupted(before.state)),
          }));
      } catch (error) {
        failure = failureOf(error);
      }
      if (left.signal.aborted) return;
      setHeard((before) => ({ ...before, state: 'disconnected', ...(failure && { failure }) }));
      timer = setTimeout(listen, RETRY_MS);
    };
    let timer = setTimeout(listen, SETTLE_MS);
    return () => {
      left.abort();
      clearTimeout(timer);
    };
  }, [JSON.stringify(paths), isHidden]);
  return (
    <WatchContext.Provider value={watch}>
      <WatchStatusContext.Provider value={heard}>{children}</WatchStatusContext.Provider>
    </WatchContext.Provider>
  );
}

export function isInterrupted(state: WatchStatus['state']): boolean {
  return state === 'disconnected' || state === 'expired';
}

export function useWatchStatus(): WatchStatus {
  return useContext(WatchStatusContext);
}

/** As `useRead`, and again when the node has changed: one read at a time, however fast it changes. */
export function useLive<Name extends 'znode' | 'znodeChildren' | 'znodeContest'>(
  name: Name,
  input: Input<Name> & { path: string },
): Reading<Output<Name>> {
  const { path } = input;
  const reading = useRead(name, input, name === 'znodeChildren' ? { everyMs: REFRESH_MS } : {});
  const { failure, reload } = reading;
  const data = reading.data as { stamp: string; isBehind?: boolean } | undefined;
  const watch = useContext(WatchContext);
  // A path that the server has refused would end the stream of all.
  const isPath = failure?.code !== 'BADARGUMENTS' && failure?.code !== 'BAD_INPUT';
  useEffect(() => (isPath ? watch(path) : undefined), [path, isPath]);
  const { marks, outages } = useWatchStatus();
  const stamp = marks.get(path)?.stamp;
  const news = `${outages} ${stamp} ${path}`;
  const asked = useRef<{ news?: string; whileShown?: unknown }>({});
  const shown = failure ?? data;
  const isBehind = failure === undefined && data?.isBehind === true;
  useEffect(() => {
    if (shown === undefined || stamp === undefined || isBehind) return;
    if (asked.current.news === news || asked.current.whileShown === shown) return;
    const isCurrent = failure === undefined && data?.stamp === stamp;
    asked.current = { news, whileShown: isCurrent ? undefined : shown };
    if (!isCurrent) reload();
  }, [news, shown]);
  useEffect(() => {
    const timer = isBehind ? setTimeout(reload, CATCH_UP_MS) : undefined;
    return () => clearTimeout(timer);
  }, [shown]);
  return reading;
}
