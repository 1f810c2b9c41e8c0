import { useEffect, useState } from 'preact/hooks';
import type { Failure } from '../../../api/call.ts';
import { failureOf } from '../../common/calls.ts';

export interface Following {
  readonly isRunning: boolean;
  readonly failure: Failure | undefined;
  /** Nothing is taken after it. */
  stop(): void;
  /** Opens anew, with what the next rendering has. */
  start(): void;
}

/** Takes the items of a stream from the first rendering on. */
export function useFollowing<Item>(
  open: (signal: AbortSignal) => AsyncIterable<Item>,
  take: (item: Item) => void,
): Following {
  const [run, setRun] = useState(() => new AbortController());
  const [end, setEnd] = useState<{ run?: AbortController; failure?: Failure }>({});
  useEffect(() => {
    const { signal } = run;
    const follow = async () => {
      for await (const item of open(signal)) if (!signal.aborted) take(item);
    };
    follow().then(
      () => signal.aborted || setEnd({ run }),
      (error: unknown) => signal.aborted || setEnd({ run, failure: failureOf(error) }),
    );
    return () => run.abort();
  }, [run]);
  return {
    isRunning: end.run !== run,
    failure: end.run === run ? end.failure : undefined,
    stop() {
      run.abort();
      setEnd({ run });
    },
    start() {
      run.abort();
      setRun(new AbortController());
    },
  };
}
