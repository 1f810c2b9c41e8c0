import { after, before, mock } from 'node:test';

/**
 * kafkajs 2.2.4 passes a negative delay to `setTimeout` after each response, of which Node warns from version 22 on.
 * Call this in a suite that uses kafkajs. The warning is still printed if other code causes it first.
 */
export function ignoreKafkajsNegativeTimeout(): void {
  let restore = (): void => undefined;
  before(() => {
    const { emitWarning } = process;
    const replaced = mock.method(process, 'emitWarning', (...args: unknown[]): void => {
      const isFromKafkajs = /node_modules.kafkajs./.test(new Error().stack ?? '');
      if (args[1] !== 'TimeoutNegativeWarning' || !isFromKafkajs) Reflect.apply(emitWarning, process, args);
    });
    restore = () => replaced.mock.restore();
  });
  after(() => restore());
}
