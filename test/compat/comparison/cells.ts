import { createHash } from 'node:crypto';
import type { Cell, Table } from './table.ts';

export function cellName(cell: Cell): string {
  return Object.entries(cell)
    .map(([name, value]) => `${name}: ${value}`)
    .join('; ');
}

/** The cells of a table in a fixed order, in which the first ones vary all conditions. */
export function cellsOf(
  table: Pick<Table, 'conditions' | 'combinations' | 'isEssential' | 'isPossible'>,
): Cell[] {
  let product: Cell[] = [{}];
  for (const [name, values] of Object.entries(table.conditions))
    product = product.flatMap((cell) => values.map((value) => ({ ...cell, [name]: value })));
  const shuffled = product
    .filter((cell) => table.isPossible?.(cell) ?? true)
    .map((cell) => ({ cell, hash: createHash('sha256').update(cellName(cell)).digest().readUInt32BE() }))
    .sort((a, b) => a.hash - b.hash)
    .map(({ cell }) => cell);
  const more = shuffled.filter((cell) => table.combinations === undefined || table.isEssential?.(cell));
  return [...new Set([...covering(shuffled, table.combinations ?? 2), ...more])];
}

/** Repeatedly takes the cell with the most combinations of `size` conditions that no earlier one has. */
function covering(cells: readonly Cell[], size: number): Cell[] {
  const chosen: Cell[] = [];
  let left = cells.map((cell) => ({ cell, adds: subsets(Object.entries(cell), size).map(String) }));
  while (left.length > 0) {
    const best = left.reduce((a, b) => (b.adds.length > a.adds.length ? b : a));
    chosen.push(best.cell);
    const covered = new Set(best.adds);
    left = left
      .map(({ cell, adds }) => ({ cell, adds: adds.filter((each) => !covered.has(each)) }))
      .filter(({ adds }) => adds.length > 0);
  }
  return chosen;
}

function subsets<T>(items: readonly T[], size: number): T[][] {
  if (size === 0) return [[]];
  return items.flatMap((item, at) => subsets(items.slice(at + 1), size - 1).map((rest) => [item, ...rest]));
}
