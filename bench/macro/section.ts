import type { Toolbox } from '../../tools/peers/toolbox.ts';
import type { Shared, Step } from './bed.ts';
import { APACHE, BASELINE, OURS } from './makes.ts';
import { type Columns, comparison, type Figure } from './table.ts';
import type { Job } from './turns.ts';

export interface Report {
  readonly text: string;
  /** SVG by path from the page. */
  readonly pictures?: Readonly<Record<string, string>>;
  /** The figures of `--baseline`, which are printed but never written to the page. */
  readonly baseline?: string | undefined;
}

/** A part of the page, between a pair of markers. */
export interface Section {
  readonly marker: string;
  /** What `--only` chooses from. */
  readonly rows: readonly { readonly name: string }[];
  /** Apache's software that it is compared with, if any. */
  readonly peers?: string;
  /** Servers that an earlier section leaves running for this one. */
  readonly beds?: readonly Shared<unknown>[];
  /** Ends the caption, and is called before the measurement. */
  conditions?(job: Job): string;
  /** Downloads what it needs, before anything is measured. */
  install?(toolbox: Toolbox): Promise<unknown>;
  measure(job: Job): Promise<Report>;
}

interface Compared extends Omit<Section, 'rows' | 'beds' | 'measure'> {
  readonly steps: readonly Step[];
  /** Default: all figures of the steps. */
  readonly rows?: readonly Figure[];
  /** Default: Apache and Streamkeeper. */
  readonly columns?: Columns;
  /** Default: a table of `columns`. */
  report?(job: Job, figures: readonly Figure[]): Promise<Report> | Report;
}

/** A section whose figures come from paired turns. */
export function compared(section: Compared): Section {
  const { steps, rows = steps.flatMap(({ figures }) => figures) } = section;
  const { columns = { sides: [APACHE, OURS], ratios: [[OURS, APACHE]] } } = section;
  return {
    ...section,
    rows,
    beds: steps.map(({ bed }) => bed),
    async measure(job) {
      const chosen = rows.filter(({ name }) => job.chosen(name));
      for (const step of steps)
        if (step.figures.some((figure) => chosen.includes(figure))) await step.run(job);
      const text = comparison(job.samples, chosen, columns);
      return section.report?.(job, chosen) ?? { text, baseline: baselineTable(job, chosen) };
    },
  };
}

export function baselineTable({ samples }: Job, figures: readonly Figure[]): string | undefined {
  const measured = figures.filter((figure) => samples.of(figure, BASELINE).length > 0);
  if (measured.length === 0) return undefined;
  return comparison(samples, measured, { sides: [BASELINE, OURS], ratios: [[OURS, BASELINE]] });
}
