import { versions } from '../../tools/peers/toolbox.ts';
import { singles, withKraft } from './brokers.ts';
import { clusterBed, clusterProduce } from './clusters.ts';
import { consumeCold } from './java-loads.ts';
import { APACHE, BASELINE, FLOOR, NEW_APACHE, OURS, OURS_ON_20 } from './makes.ts';
import { type BarGroup, barChart } from './plot.ts';
import { baselineTable, compared } from './section.ts';
import { consumeLarge, produceLarge, produceSmall } from './single.ts';
import { EMPTY_NODE, idleMemory, kraftStarts, nodeStarts, ready, serverStarts } from './starts.ts';
import {
  type Figure,
  format,
  formatRatio,
  markdown,
  median,
  medianCell,
  type Samples,
  spreadCell,
} from './table.ts';

const PICTURE = 'curves/headline.svg';
const cold: Figure = { name: 'consume 1 KB, kafka-consumer-perf-test in a cold JVM', unit: 'MB/s' };

interface Row {
  readonly figure: Figure;
  readonly label: string;
  /** The side that the figure is compared with. */
  readonly reference: string;
}

const ROWS: readonly Row[] = [
  { figure: ready, label: ready.name, reference: EMPTY_NODE },
  { figure: idleMemory, label: 'idle RSS', reference: EMPTY_NODE },
  { figure: cold, label: "consume 1 KB, Apache's tool, cold", reference: APACHE },
  { figure: produceLarge.figures[0], label: 'produce 1 KB, warm', reference: APACHE },
  { figure: produceSmall.figures[0], label: 'produce 100 B, warm', reference: APACHE },
  { figure: consumeLarge.figures[0], label: 'consume 1 KB, warm', reference: APACHE },
  { figure: produceLarge.figures[1], label: 'broker CPU per GB produced', reference: FLOOR },
  { figure: clusterProduce.figures[0], label: 'produce 1 KB, 3 brokers, RF 3, warm', reference: APACHE },
];

const README_ROWS: readonly (readonly [string, Figure])[] = [
  ['Start to ready, after the first start', ready],
  ['Idle memory', idleMemory],
  ['Produce 1 KB records, warm Java client', produceLarge.figures[0]],
  ['Consume 1 KB records, warm Java client', consumeLarge.figures[0]],
  ["Consume 1 KB records, Apache's load tool in a new JVM", cold],
];

/** Compares each figure with the Apache that is better in it. */
function readmeTable(samples: Samples): string {
  const rows = README_ROWS.map(([label, figure]) => {
    const medianOf = (side: string): number => median(samples.of(figure, side));
    const cell = (side: string): string =>
      figure.unit === 'ms'
        ? `${(medianOf(side) / 1000).toFixed(1)} s`
        : `${Math.round(medianOf(side))} ${figure.unit}`;
    const isRate = figure.unit === 'MB/s';
    // Apache's starts are not paired with Streamkeeper's.
    const ratioTo = (side: string): number =>
      isRate ? median(samples.paired(figure, [OURS, side])) : medianOf(OURS) / medianOf(side);
    const isNewBetter = ratioTo(NEW_APACHE) < ratioTo(APACHE) === isRate;
    const [apache, version] = isNewBetter ? [NEW_APACHE, versions.newKafka] : [APACHE, versions.kafka];
    return [
      label,
      `${cell(apache)} (${version})`,
      cell(OURS),
      formatRatio(ratioTo(apache)),
      cell(OURS_ON_20),
    ];
  });
  return markdown(['Measure', 'The better Apache', OURS, 'Ratio', 'On Node 20'], rows);
}

function table(samples: Samples, rows: readonly Row[], side: string): string {
  const cells = rows.map(({ figure, label, reference }) => {
    const above = samples.paired(figure, [side, reference], (own, other) => own - other);
    const result =
      figure === idleMemory
        ? `${spreadCell(above, format)} MiB above ${reference}`
        : `${spreadCell(samples.paired(figure, [side, reference]))} × ${reference === APACHE ? versions.kafka : reference}`;
    const toNewApache = reference === APACHE ? spreadCell(samples.paired(figure, [side, NEW_APACHE])) : '';
    const medians = [APACHE, NEW_APACHE, reference === EMPTY_NODE ? EMPTY_NODE : FLOOR, side].map((each) =>
      medianCell(samples.of(figure, each)),
    );
    return [
      label,
      figure.unit,
      ...medians,
      result,
      toNewApache,
      medianCell(samples.of(figure, `${side} on Node 20`)),
      `${above.length}`,
    ];
  });
  return markdown(
    [
      'measure',
      'unit',
      `${APACHE} ${versions.kafka}`,
      NEW_APACHE,
      `${FLOOR} or ${EMPTY_NODE}`,
      side,
      'result',
      `× ${versions.newKafka}`,
      'on Node 20',
      'turns',
    ],
    cells,
  );
}

function chart(samples: Samples, rows: readonly Row[]): string {
  const group = (title: string, isOfApache: boolean): BarGroup => ({
    title,
    bars: rows
      .filter(({ reference }) => (reference === APACHE) === isOfApache)
      .map(({ figure, label, reference }) => ({ label, ratios: samples.paired(figure, [OURS, reference]) })),
  });
  return barChart("Streamkeeper's headline ratios", [
    group(`Throughput relative to Apache Kafka ${versions.kafka} (higher is better)`, true),
    group('Cost relative to empty Node, or for CPU to the floor (lower is better)', false),
  ]);
}

export const headline = compared({
  marker: 'headline',
  peers: `Apache Kafka ${versions.kafka} with ZooKeeper ${versions.zookeeper}, and ${versions.newKafka} in KRaft mode,`,
  install: async (toolbox) => [await toolbox.apache(), await toolbox.newKafkaServer()],
  steps: [
    ...nodeStarts,
    ...withKraft(singles, 1).steps(consumeLarge, produceLarge, produceSmall, consumeCold(cold, 500_000)),
    ...serverStarts,
    ...kraftStarts,
    ...withKraft(clusterBed, 3).steps(clusterProduce),
  ],
  rows: ROWS.map(({ figure }) => figure),
  report(job, figures) {
    const { samples } = job;
    const rows = ROWS.filter(({ figure }) => figures.includes(figure) && samples.of(figure, OURS).length > 0);
    return {
      text: `${table(samples, rows, OURS)}\n\n![The headline ratios with their quartiles](${PICTURE})`,
      pictures: { [PICTURE]: chart(samples, rows) },
      readme: readmeTable(samples),
      baseline: job.baseline && `${table(samples, rows, BASELINE)}\n\n${baselineTable(job, figures)}`,
    };
  },
});
