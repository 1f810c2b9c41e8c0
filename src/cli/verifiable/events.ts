import type { Env } from '../../env/env.ts';

/** Prints events to standard output as JSON lines that start with a timestamp and name. */
export interface Events {
  print(name: string, facts: Readonly<Record<string, unknown>>): void;
  /** Like {@link print}, for preformatted JSON members without the enclosing braces. */
  printText(name: string, facts: string): void;
}

export function createEvents(env: Env): Events {
  const printText = (name: string, facts: string) => {
    const more = facts === '' ? '' : `,${facts}`;
    process.stdout.write(`{"timestamp":${env.clock.nowMs()},"name":"${name}"${more}}\n`);
  };
  return { printText, print: (name, facts) => printText(name, JSON.stringify(facts).slice(1, -1)) };
}
