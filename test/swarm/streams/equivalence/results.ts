import { groupBy } from '../../../../src/base/collections.ts';
import { partitionOfKey } from '../../../../src/clients/kafka/producer/partitioners.ts';
import { topic } from '../../../../src/streams/core/topic.ts';
import type { Row } from '../../../../src/streams/dsl/options.ts';
import { topology } from '../../../../src/streams/dsl/topology.ts';
import { testStreams } from '../../../../src/streams/testing/test-streams.ts';
import { InvariantViolation } from '../../invariant.ts';
import { type Item, plainSerdes } from './formats.ts';
import { type GeneratedTopology, RESULTS } from './generator.ts';
import { CURRENT } from './library.ts';
import { CLOSING_PREFIX, type Input } from './script.ts';

const EXAMPLES = 4;

type Output = readonly Row<string | null, string | null>[];
type Inputs = readonly (Input & { readonly timestamp: number })[];

const isCompared = ({ value }: Output[number]): boolean => value !== null && !value.includes(CLOSING_PREFIX);

/** The final result of an output topic, as sorted lines. */
export function resultOf({ isTable }: GeneratedTopology, output: Output): string[] {
  const rows = isTable ? [...new Map(output.map((row) => [row.key, row])).values()] : output;
  return rows
    .filter(isCompared)
    .map(({ key, value }) => `${key}=${value}`)
    .sort();
}

/** The results as lines, each with its position among those of its key. */
export function sequencesOf(output: Output): string[] {
  return [...groupBy(output.filter(isCompared), ({ key }) => key)].flatMap(([key, rows]) =>
    rows.map(({ value }, index) => `${key}[${index}]=${value}`),
  );
}

export async function referenceResult(generated: GeneratedTopology, inputs: Inputs): Promise<string[]> {
  return resultOf(generated, await referenceOutput(generated, inputs));
}

/** Each partition has its own stream time, and so its own test driver. */
export async function referenceSequences(
  generated: GeneratedTopology,
  inputs: Inputs,
  partitions: number,
): Promise<string[]> {
  const lines: string[] = [];
  for (let partition = 0; partition < partitions; partition++) {
    const includes = (key: Item): boolean =>
      partitionOfKey(Buffer.from(JSON.stringify(key)), partitions) === partition;
    lines.push(...sequencesOf(await referenceOutput(generated, inputs, includes)));
  }
  return lines;
}

/** The output of the test driver, which has one partition and no cache, with JSON serdes. */
async function referenceOutput(
  generated: GeneratedTopology,
  inputs: Inputs,
  includes?: (key: Item) => boolean,
): Promise<Output> {
  const serdes = plainSerdes(CURRENT);
  const driver = testStreams(
    topology((from) =>
      generated.build({ library: CURRENT, from, includes, delay: async () => {}, ...serdes }),
    ),
  );
  for (const { topic: name, key, value, timestamp } of inputs) {
    const record = { key: { text: key }, value: value === null ? null : { text: value }, timestamp };
    await driver.send(topic(name, { key: serdes.key, value: serdes.value }), record);
  }
  const { late } = driver.metrics;
  if (late > 0)
    throw new InvariantViolation('ordered input is not late', `the reference dropped ${late} records`);
  const output = driver.read(RESULTS);
  driver.close();
  return output;
}

/** Undefined if both have the same lines equally often. */
export function differenceOf(expected: readonly string[], actual: readonly string[]): string | undefined {
  const missing = [...expected];
  const unexpected: string[] = [];
  for (const line of actual) {
    if (missing.includes(line)) missing.splice(missing.indexOf(line), 1);
    else unexpected.push(line);
  }
  if (missing.length + unexpected.length === 0) return undefined;
  const list = (lines: string[]): string => `${lines.length} [${lines.slice(0, EXAMPLES).join(' ')}]`;
  return `of ${expected.length} results, missing: ${list(missing)}, unexpected: ${list(unexpected)}`;
}
