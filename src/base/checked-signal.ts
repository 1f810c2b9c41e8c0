/**
 * Returns the signal of `abort`, changed to call `check` whenever its state is read. `check` can abort it
 * based on the clock: after a process pause, code may read the signal before the timers and connections that
 * would abort it have run. `check` must not read the signal.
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
