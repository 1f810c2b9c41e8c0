/**
 * Whether a test tool has replaced this timer function. The fakes of Jest, Vitest and Sinon have a `clock`
 * property, and those of node:test are bound private methods.
 */
export function isFakeTimer(timerFunction: { readonly name: string }): boolean {
  return 'clock' in timerFunction || timerFunction.name.startsWith('bound #');
}
