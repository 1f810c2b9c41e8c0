export interface Figure {
  /** Unique among all tables. */
  readonly name: string;
  readonly unit: string;
}

/** The values of the measured turns, by figure and side. */
export class Samples {
  private readonly values: Record<string, Record<string, readonly number[]>>;

  constructor(values: Samples['values'] = {}) {
    this.values = values;
  }

  toJSON(): Samples['values'] {
    return this.values;
  }

  has({ name }: Figure): boolean {
    return name in this.values;
  }

  set({ name }: Figure, side: string, values: readonly number[]): void {
    this.values[name] = { ...this.values[name], [side]: values };
  }

  of({ name }: Figure, side: string): readonly number[] {
    return this.values[name]?.[side] ?? [];
  }

  /** Combines the values of two sides turn by turn; by default into their ratio. */
  paired(
    figure: Figure,
    [side, reference]: Ratio,
    combine = (a: number, b: number): number => a / b,
  ): number[] {
    const references = this.of(figure, reference);
    if (references.length === 0) return [];
    return this.of(figure, side).map((value, turn) => combine(value, references[turn] ?? Number.NaN));
  }
}

export type Ratio = readonly [side: string, reference: string];

/** Interpolates between the two nearest values. */
export function quantile(values: readonly number[], fraction: number): number {
  const sorted = values.toSorted((a, b) => a - b);
  const at = (sorted.length - 1) * fraction;
  const [lower = Number.NaN, upper = Number.NaN] = [sorted[Math.floor(at)], sorted[Math.ceil(at)]];
  return lower === upper ? lower : lower + (upper - lower) * (at % 1);
}

export function median(values: readonly number[]): number {
  return quantile(values, 0.5);
}

export function format(value: number): string {
  if (Number.isNaN(value)) return '-';
  return value >= 1000 ? Math.round(value).toLocaleString('en-US') : value.toPrecision(3);
}

export const formatRatio = (ratio: number): string => ratio.toFixed(2);

/** The median; empty without values. */
export function medianCell(values: readonly number[]): string {
  return values.length === 0 ? '' : format(median(values));
}

/** The median, with the quartiles if there are several values; empty without values. */
export function spreadCell(values: readonly number[], show = formatRatio): string {
  if (values.length === 0) return '';
  const quartiles = ` (${show(quantile(values, 0.25))} to ${show(quantile(values, 0.75))})`;
  return show(median(values)) + (values.length > 1 ? quartiles : '');
}

export function markdown(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}

export interface Columns {
  readonly sides: readonly string[];
  readonly ratios: readonly Ratio[];
}

/** The medians of the sides, and the medians and quartiles of their ratios in each turn. */
export function comparison(samples: Samples, figures: readonly Figure[], { sides, ratios }: Columns): string {
  const rows = figures.map((figure) => [
    figure.name,
    figure.unit,
    ...sides.map((side) => medianCell(samples.of(figure, side))),
    ...ratios.map((ratio) => spreadCell(samples.paired(figure, ratio))),
    `${Math.max(...sides.map((side) => samples.of(figure, side).length))}`,
  ]);
  return markdown(
    ['benchmark', 'unit', ...sides, ...ratios.map((ratio) => ratio.join(' / ')), 'turns'],
    rows,
  );
}

/** The text between the markers of that name in a page, including them. */
export function tableIn(page: string, name: string): string {
  const [table] = new RegExp(`<!-- ${name} -->[\\s\\S]*?<!-- end -->`).exec(page) ?? [];
  if (table === undefined) throw new Error(`the page has no lines <!-- ${name} --> and <!-- end -->`);
  return table;
}

/** Puts the text between the markers of that name in a page; throws when the page has none. */
export function putTable(page: string, name: string, text: string): string {
  return page.replace(tableIn(page, name), () => `<!-- ${name} -->\n${text}\n<!-- end -->`);
}
