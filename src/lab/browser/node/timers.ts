// Plain functions, because the check for fake timers reads their names at load. The lab uses only simulated timers.
import { unavailableError } from '../unavailable.ts';

function failing(name: string): () => never {
  return () => {
    throw unavailableError(`timers.${name}`);
  };
}

export const setImmediate = failing('setImmediate');
export const setTimeout = failing('setTimeout');
export const clearTimeout = failing('clearTimeout');
export const setInterval = failing('setInterval');
export const clearInterval = failing('clearInterval');
