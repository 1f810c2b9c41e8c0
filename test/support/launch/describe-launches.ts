import { after, before, describe, it } from 'node:test';
import { ensureBuilt } from '../built.ts';
import { unlessInstalled, unlessLinux } from '../system-features.ts';
import { IS_ROOT, openLauncher } from './launcher.ts';
import { broker, PROGRAMS, type Program } from './programs.ts';
import { WAYS, type Way } from './ways.ts';

/** The rows that `npm test` runs. */
export function isQuickLaunch(program: Program, { name }: Way): boolean {
  return program === broker && ['under nohup', 'in a terminal'].includes(name);
}

function outcomeOf({ event, stops }: Way): string {
  if (event === undefined) return 'serves, and stops cleanly';
  return `${stops ? 'stops cleanly' : 'keeps serving'} when ${event}`;
}

/** Defines tests for the selected rows of the launch table. */
export function describeLaunches(isSelected: (program: Program, way: Way) => boolean): void {
  describe('launching', { skip: unlessLinux('/proc') || unlessInstalled('script'), concurrency: 3 }, () => {
    let launcher: Awaited<ReturnType<typeof openLauncher>>;
    before(async () => {
      ensureBuilt();
      launcher = await openLauncher();
    });
    after(() => launcher.close());

    for (const way of WAYS)
      for (const program of PROGRAMS.filter(({ hasDaemon }) => hasDaemon || !way.isDaemon)) {
        if (!isSelected(program, way) || (way.onlyBroker && program !== broker)) continue;
        const endsWithReader = program.onlyPrints && way.event === 'the reader of the output exits';
        const skip = way.otherUser === 'only' && !IS_ROOT && 'needs root';
        const outcome = outcomeOf(endsWithReader ? { ...way, stops: true } : way);
        it(`${program.name} ${way.name} ${outcome}`, { skip }, () => launcher.launch(program, way));
      }
  });
}
