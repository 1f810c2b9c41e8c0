export function unavailableError(what: string): Error {
  return new Error(`this does not work in the lab's file, which lacks ${what}: run streamkeeper lab instead`);
}

/**
 * Takes the place of a function, class or object that has no stand-in. Every use of it throws, except reading its
 * name, which the check for fake timers does at load.
 */
export function unavailable(name: string): unknown {
  function fail(): never {
    throw unavailableError(name);
  }
  return new Proxy(fail, { get: (_, key) => (key === 'name' ? name : fail()), ownKeys: fail });
}
