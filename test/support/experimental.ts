import { mock } from 'node:test';

/** Calls an API that some versions of Node warn of as experimental, without that warning. */
export function useExperimental(call: () => void): void {
  const replaced = mock.method(process, 'emitWarning', () => undefined);
  try {
    call();
  } finally {
    replaced.mock.restore();
  }
}
