import { useEffect, useState } from 'preact/hooks';
import type { Failure } from '../../../api/call.ts';
import { failureOf } from '../../common/calls.ts';

export interface Following {
  readonly isRunning: boolean;
  readonly failure: Failure | undefined;
  /** Stops the stream. No item is delivered afterwards. */
  stop(): void;
  /** Reopens the stream with the values of the next render. */
  start(): void;
}

/** Consumes a stream, starting at the first render. */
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
