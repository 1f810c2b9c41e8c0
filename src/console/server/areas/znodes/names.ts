/** From here on a listing is worth keeping, and too dear to sort by the numbers in its names. */
export const LARGE = 2000;
/** So many of the first can be picked in a small part of the time that sorting all takes. */
const MOST_PICKED = 1000;

const byNumbers = new Intl.Collator('en', { numeric: true }).compare;

export function sorted(names: string[]): string[] {
  return names.length < LARGE ? names.sort(byNumbers) : names.sort();
}

/** The names of a node's children. Many are sorted only when somebody looks beyond the first pages. */
export class Names {
  private readonly names: string[];
  private isSorted = false;

  constructor(names: string[]) {
    this.names = names;
  }

  get inAnyOrder(): readonly string[] {
    return this.names;
  }

  /** Of those that contain `filter` in any case. */
  page(filter: string, from: number, size: number): { total: number; names: string[] } {
    const end = from + size;
    if (!this.isSorted && (this.names.length < LARGE || end > MOST_PICKED)) {
      sorted(this.names);
      this.isSorted = true;
    }
    const wanted = filter.toLowerCase();
    const passing =
      wanted === '' ? this.names : this.names.filter((name) => name.toLowerCase().includes(wanted));
    return { total: passing.length, names: (this.isSorted ? passing : least(passing, end)).slice(from, end) };
  }
}

/** In order: the `count` least, and perhaps some behind them. */
function least(names: readonly string[], count: number): string[] {
  const picked: string[] = [];
  let bound: string | undefined;
  for (const name of names) {
    if (bound !== undefined && name > bound) continue;
    if (picked.push(name) < 2 * count) continue;
    picked.sort().length = count;
    bound = picked[count - 1];
  }
  return picked.sort();
}
