// `node:test` follows every promise by an async hook, to know to which test it belongs. That is a fifth of the time of a
// simulation, and it is needed only while suites are declared, and to name the test from which an uncaught error came.
// Import this before any test.
import { createHook } from 'node:async_hooks';

const prototype = Object.getPrototypeOf(createHook({}));
const { enable } = prototype;
const hooks = [];

// There is no option for this, and the runner does not expose its hook.
prototype.enable = function () {
  hooks.push(this);
  return enable.call(this);
};

/** For when all suites are declared. An uncaught error still fails the run, with its stack in the place of a test's name. */
export function stopTracking() {
  prototype.enable = enable;
  for (const hook of hooks) hook.disable();
  for (const event of ['uncaughtException', 'unhandledRejection']) {
    process.on(event, (error) => console.error(event, error));
  }
}

// The runner takes status 0 for success, also of a process whose tests never came to run.
const endsEarly = () => {
  console.error('process.exit() was called before all tests of this process had run');
  process.exitCode ||= 1;
};
process.on('exit', endsEarly).once('beforeExit', () => process.off('exit', endsEarly));
