import type { OptionSet } from '../jopt/option-set.ts';
import type { OptionSpecs } from '../jopt/option-spec.ts';
import { usageExit } from './tool.ts';

const VIEWS = ['members', 'offsets', 'state'] as const;

/** Formats options as the messages of the group tools list them. */
export const listed = (names: readonly string[]): string => names.map((name) => `[${name}]`).join(', ');

/** Exits with the usage if `--describe` is given several views, or a value for `--state`. */
export function checkDescribeView(specs: OptionSpecs, options: OptionSet<(typeof VIEWS)[number]>): void {
  if (VIEWS.filter((view) => options.has(view)).length > 1) {
    throw usageExit(specs, `--describe shows one view: choose from ${listed(VIEWS)}`);
  }
  if (options.text('state') !== undefined) {
    throw usageExit(specs, 'A value for --state filters --list: remove the value with --describe');
  }
}
