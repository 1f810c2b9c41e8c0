import type { TestEvent } from 'node:test/reporters';

/** The result of a test, or a compile error. */
export interface Result {
  readonly path: string;
  readonly name: string;
  readonly failure?: string;
}

/** A reporter of `node:test`. Writes a line of JSON for each test that ran, and for a suite that failed itself. */
export default async function* report(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  for await (const { type, data } of events) {
    if (type === 'test:pass' && data.details.type !== 'suite' && !data.skip && !data.todo)
      yield `${JSON.stringify({ name: data.name })}\n`;
    if (type === 'test:fail' && Reflect.get(data.details.error, 'failureType') !== 'subtestsFailed') {
      const { cause, message } = data.details.error;
      yield `${JSON.stringify({ name: data.name, failure: cause?.stack ?? message })}\n`;
    }
  }
}
