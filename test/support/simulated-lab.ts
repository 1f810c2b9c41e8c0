import type { RunLink } from '../../src/console/api/lab-replay.ts';
import type { LabSimulation } from '../../src/console/api/lab-simulation.ts';
import { createNodeLog } from '../../src/env/node/node-log.ts';
import { openSimulatedLab as open } from '../../src/lab/simulated/simulated-lab.ts';
import { ConsoleCaller } from './console.ts';
import { turnsUntil } from './settle.ts';

const FRAME_MS = 250;
const MAX_FRAMES = 2000;

/** The lab of the HTML file, without a browser. It holds no resources, and its time passes only on request. */
export async function openSimulatedLab(link: RunLink = {}) {
  const log = createNodeLog({ level: 'silent' });
  const opened = await open(
    { nowMs: () => Date.UTC(2025, 0, 1), nextTurn: setImmediate, log, build: 'test' },
    link,
  );
  const { runs, replay, started, fetch } = opened;
  const caller = new ConsoleCaller('', undefined, fetch);
  const idle = async () => {
    do await new Promise(setImmediate);
    while (!runs.current.clock.isIdle);
  };
  /** One animation frame, `realMs` after the last. */
  const tick = (realMs: number) => {
    opened.tick(realMs);
    return idle();
  };
  /** Gives frames until the promise settles. */
  const during = async <T>(work: Promise<T>): Promise<T> => {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => (isSettled = true));
    await idle();
    await turnsUntil(
      'the promise settles while the lab runs',
      () => isSettled,
      () => tick(FRAME_MS),
      MAX_FRAMES,
    );
    return work;
  };
  const simulation: LabSimulation = {
    ...opened.simulation,
    step: () => during(opened.simulation.step()),
  };
  await started;
  await idle();
  const close = () => runs.current.close();
  return {
    get lab() {
      return runs.current.lab;
    },
    replay,
    fetch,
    simulation,
    caller,
    /** A call that needs time stays pending until `advance`, `during` or steps let it pass. */
    call: caller.call.bind(caller) as ConsoleCaller['call'],
    tick,
    during,
    /** Lets simulated time pass, with latency, even while paused. */
    advance(ms: number) {
      runs.current.clock.runFor(ms);
      return idle();
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}
