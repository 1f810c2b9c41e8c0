import { APACHE, COLOURS, OURS, withApache } from '../makes.ts';
import { plot } from '../plot.ts';
import type { Report, Section } from '../section.ts';
import { format, markdown } from '../table.ts';
import type { Job } from '../turns.ts';
import { type Curve, memory } from './curve.ts';
import { kafkaCurves } from './kafka-curves.ts';
import { zookeeperCurves } from './zookeeper-curves.ts';

const MAKES = [
  { kind: 'apache', name: APACHE, colour: COLOURS[APACHE] },
  { kind: 'ours', name: OURS, colour: COLOURS[OURS] },
] as const;

const growing: readonly Curve[] = [...kafkaCurves, ...zookeeperCurves];

/** How both implementations scale: a table for each curve, and a plot of its memory. */
export const curves: Section = {
  marker: 'curves',
  ...withApache,
  rows: growing,
  async measure(job) {
    const reports: Report[] = [];
    for (const curve of growing) if (job.chosen(curve.name)) reports.push(await measureGrowth(job, curve));
    return {
      text: reports.map(({ text }) => text).join('\n\n'),
      pictures: Object.fromEntries(reports.flatMap(({ pictures = {} }) => Object.entries(pictures))),
    };
  },
};

/** One implementation after the other, because a server is busy for a while after it has grown. */
async function measureGrowth({ toolbox, quick }: Job, curve: Curve): Promise<Report> {
  const points = quick ? curve.quickPoints : curve.points;
  const measured: (readonly number[])[][] = [];
  for (const { kind, name } of MAKES) {
    const run = await curve.begin(kind, toolbox);
    const values: (readonly number[])[] = [];
    measured.push(values);
    try {
      for (const [index, point] of points.entries()) {
        const list = await run.measure(point, points[index - 1] ?? 0);
        values.push(list);
        const shown = curve.figures.map(
          (figure, at) => `${figure.name} ${format(list[at] ?? 0)} ${figure.unit}`,
        );
        console.log(
          `${curve.name} ${name}, ${point.toLocaleString('en-US')} ${curve.of}: ${shown.join(', ')}`,
        );
      }
    } finally {
      await run.end();
    }
  }
  const head = curve.figures.flatMap(({ name, unit }) =>
    MAKES.map((make) => `${name}, ${make.name} (${unit})`),
  );
  const rows = points.map((point, at) => [
    point.toLocaleString('en-US'),
    ...curve.figures.flatMap((_, figure) => measured.map((values) => format(values[at]?.[figure] ?? 0))),
  ]);
  const path = `curves/${curve.name}-memory.svg`;
  const lines = MAKES.map(({ name, colour }, make) => ({
    name,
    colour,
    points: points.map(
      (point, at) => [point, measured[make]?.[at]?.[curve.figures.indexOf(memory)] ?? 0] as const,
    ),
  }));
  return {
    text: `![${memory.name} by ${curve.of}](${path})\n\n${markdown([curve.of, ...head], rows)}`,
    pictures: { [path]: plot(memory.name, curve.of, memory.unit, lines) },
  };
}
