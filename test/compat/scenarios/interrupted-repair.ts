import type { Scenario } from '../scenario.ts';

export const interruptedRepairScenario: Scenario = {
  name: 'interrupted repair of release 7',
  shows:
    'a log directory opens whole after release 7 was killed while it fetched an incomplete replica again',
  fullOnly: true,
  // The check loads servers and the simulation, which most scenarios do not need.
  run: async (context) =>
    (await import('../releases/interrupted-repair.ts')).checkInterruptedRepairs(context),
};
