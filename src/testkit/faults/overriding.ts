/**
 * Returns `target` with some members replaced. Unlike a spread, it keeps methods and getters, and adds no
 * member that `target` lacks.
 */
export function overriding<T extends object>(target: T, overrides: Partial<T>): T {
  return new Proxy(target, {
    get(_, name) {
      const own: unknown = Reflect.get(target, name);
      if (own !== undefined && Object.hasOwn(overrides, name)) return Reflect.get(overrides, name);
      return typeof own === 'function' ? own.bind(target) : own;
    },
  });
}
