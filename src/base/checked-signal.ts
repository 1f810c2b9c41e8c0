/**
 * The signal of `abort`, which runs `look` before it tells whether it is aborted, for `look` to abort it where the
 * clock knows better: a program that has stood still asks before the timers and connections that would have told it
 * have had their turn. `look` must not ask the signal.
 */
export function checkedSignal(abort: AbortController, check: () => void): AbortSignal {
  const { signal } = abort;
  const isAborted = (): boolean => {
    check();
    return Reflect.get(AbortSignal.prototype, 'aborted', signal) as boolean;
  };
  return Object.defineProperties(signal, {
    aborted: { get: isAborted },
    throwIfAborted: {
      value: (): void => {
        if (isAborted()) throw signal.reason;
      },
    },
  });
}
