/** Called by instrumented sources: see `addProbes`. */

/** The ids of the mutations whose statement has run, or that would have changed the result of a condition. */
export const reached: Set<string> = new Set();

export function condition<T>(id: string, constant: boolean, value: T): T {
  // The value of `a && b` may be used, so a truthy one differs from `true` too.
  if (value !== constant) reached.add(id);
  return value;
}

export function comparison(id: string, operator: string, left: number, right: number): boolean {
  // `===` would tell a bigint from an equal number.
  if (left <= right && left >= right) {
    reached.add(id);
    return operator.length === 2;
  }
  return operator[0] === '<' ? left < right : left > right;
}
