import { JavaError } from '../java/java-error.ts';
import { asJavaError } from '../java/kafka-failure.ts';
import type { ToolExit } from '../tool/tool.ts';
import { firstCall } from './with-admin.ts';

/** Ends the command with a message on standard error. */
export type Refuse = (message: string) => ToolExit;

/** Converts the error of a call to the tool's exit message. */
export function refusal(refuse: Refuse, what: string, error: unknown): unknown {
  const known = asJavaError(error);
  if (!(known instanceof JavaError)) return error;
  return refuse(`${what}: ${known.message}.`);
}

/** Runs a call. On error, exits with a message that starts with `what`. */
export async function orRefuse<T>(
  refuse: Refuse,
  names: { readonly call: string; readonly what: string },
  call: () => PromiseLike<T>,
): Promise<T> {
  try {
    return await firstCall(names.call, call);
  } catch (error) {
    throw refusal(refuse, names.what, error);
  }
}
