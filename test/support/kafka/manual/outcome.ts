import { KafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';

export interface Outcome<T = unknown> {
  /** `pending`, `resolved`, or the {@link codeOf} the error. */
  state: string;
  value?: T;
  error?: KafkaError;
}

/** The code of a `KafkaError`, or the message of another error. */
export function codeOf(error: unknown): string {
  return error instanceof KafkaError ? error.code : (error as Error).message;
}

/** Follows a promise, so that a test can also assert that it is still pending. */
export function watch<T>(promise: Promise<T>): Outcome<T> {
  const outcome: Outcome<T> = { state: 'pending' };
  promise.then(
    (value) => Object.assign(outcome, { state: 'resolved', value }),
    (error) => Object.assign(outcome, { state: codeOf(error), error }),
  );
  return outcome;
}

export function states(...outcomes: Outcome[]): string[] {
  return outcomes.map(({ state }) => state);
}

/** A promise that the test settles. */
export class Deferred<T = void> {
  resolve: (value: T) => void = () => {};
  reject: (error: unknown) => void = () => {};
  readonly promise: Promise<T>;

  constructor() {
    this.promise = new Promise((resolve, reject) => Object.assign(this, { resolve, reject }));
  }
}
