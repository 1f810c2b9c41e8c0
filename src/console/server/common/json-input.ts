import { parseJson } from '../../../base/json.ts';
import { ConsoleError } from './console-error.ts';

/** About 60 MB of heap. The console may share its process with the servers. */
const MAX_CONTAINERS = 1_000_000;

/** Parses a request, or a field of it. `name` is the subject of the error message. */
export function parseInput(name: string, text: string): unknown {
  try {
    return parseJson(text, MAX_CONTAINERS);
  } catch (error) {
    throw new ConsoleError('BAD_INPUT', `${name} is not valid JSON: ${(error as Error).message}`);
  }
}
