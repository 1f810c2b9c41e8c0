import type { FeatureUpdate } from '../../clients/kafka/admin/features.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { ArgValues } from '../argparse/parse-args.ts';
import { JavaError, terse } from '../java/java-error.ts';
import { asJavaError } from '../java/kafka-failure.ts';
import type { BootstrapFrom } from '../tool/client-settings.ts';
import { firstFuture, withAdmin } from './with-admin.ts';

/** The number of `metadata.version` levels per release, as in Kafka 3.9. Level 1 is 3.0-IV1. */
const RELEASES: readonly (readonly [release: string, firstStep: number, levels: number])[] = [
  ['3.0', 1, 1],
  ['3.1', 0, 1],
  ['3.2', 0, 1],
  ['3.3', 0, 4],
  ['3.4', 0, 1],
  ['3.5', 0, 3],
  ['3.6', 0, 3],
  ['3.7', 0, 5],
  ['3.8', 0, 1],
  ['3.9', 0, 1],
  ['4.0', 0, 2],
];

/** The version names, starting at level 1. */
const VERSIONS: readonly string[] = RELEASES.flatMap(([release, firstStep, levels]) =>
  Array.from({ length: levels }, (_, index) => `${release}-IV${firstStep + index}`),
);

/** The range that a 3.9 KRaft cluster supports. The 4.0 levels are not production-ready there. */
const MIN_VERSION = '3.3-IV0';
const LATEST = '3.9-IV0';

/** Returns a level's name, such as `3.9-IV0` for 21. */
export function versionOf(level: number): string {
  return VERSIONS[level - 1] ?? `UNKNOWN ${level}`;
}

/**
 * Returns the level of a name such as `3.9-IV0`, or the last level of a release such as `3.9` or `3.9.1`.
 * Undefined if unknown.
 */
export function levelOf(version: string): number | undefined {
  const name = version.split('.').slice(0, 2).join('.');
  const exact = VERSIONS.indexOf(name);
  if (exact >= 0) return exact + 1;
  const last = VERSIONS.findLastIndex((known) => known.startsWith(`${name}-`));
  return last >= 0 && last <= VERSIONS.indexOf(LATEST) ? last + 1 : undefined;
}

export function supportedVersions(): readonly string[] {
  return VERSIONS.slice(VERSIONS.indexOf(MIN_VERSION), VERSIONS.indexOf(LATEST) + 1);
}

const METADATA = 'metadata.version';

/** Prints a line for each supported or finalized feature. */
export async function describeFeatures(from: BootstrapFrom): Promise<void> {
  await withAdmin(from, async (admin) => {
    const metadata = await firstFuture('describeFeatures', () => admin.describeFeatures());
    const epoch = metadata.finalizedEpoch ?? '-';
    // With 3.9's API versions, Streamkeeper's brokers report transaction.version only as finalized.
    for (const feature of [...new Set([...metadata.supported.keys(), ...metadata.finalized.keys()])].sort()) {
      const levelText = (level: number) => (feature === METADATA ? versionOf(level) : `${level}`);
      const finalized = metadata.finalized.get(feature)?.max ?? 0;
      const { min = 0, max = finalized } = metadata.supported.get(feature) ?? {};
      console.log(
        [
          `Feature: ${feature}`,
          `SupportedMinVersion: ${levelText(min)}`,
          `SupportedMaxVersion: ${levelText(max)}`,
          `FinalizedVersionLevel: ${levelText(finalized)}`,
          `Epoch: ${epoch}`,
        ].join('\t'),
      );
    }
  });
}

/** Runs `upgrade`, `downgrade` or `disable`. Throws {@link JavaError} if any update fails. */
export async function updateFeatures(from: BootstrapFrom, values: ArgValues): Promise<void> {
  const subcommand = values.verb ?? '';
  const isDryRun = values.has('dry-run');
  await withAdmin(from, async (admin) => {
    const updates = updatesOf(subcommand, values);
    if (updates.length === 0) throw terse(`No feature is named: add --feature to ${subcommand}`);
    const outcomes = await admin.updateFeatures(updates, { validateOnly: isDryRun }).settled();
    let failures = 0;
    for (const { feature, maxVersionLevel } of updates.toSorted((a, b) => (a.feature < b.feature ? -1 : 1))) {
      const outcome = outcomes.get(feature);
      if (outcome instanceof KafkaError) {
        failures++;
        const could = isDryRun ? 'Can not' : 'Could not';
        const what = subcommand === 'disable' ? '' : ` to ${maxVersionLevel}`;
        console.log(`${could} ${subcommand} ${feature}${what}. ${asJavaError(outcome).message}`);
      } else {
        const done = subcommand === 'disable' ? 'disabled.' : `${subcommand}d to ${maxVersionLevel}.`;
        console.log(`${feature} ${isDryRun ? 'can be' : 'was'} ${done}`);
      }
    }
    if (failures > 0) throw terse(`${failures} out of ${updates.length} operation(s) failed.`);
  });
}

function updatesOf(subcommand: string, values: ArgValues): FeatureUpdate[] {
  const downgrade = values.has('unsafe') ? 'UNSAFE_DOWNGRADE' : 'SAFE_DOWNGRADE';
  const upgradeType = subcommand === 'upgrade' ? 'UPGRADE' : downgrade;
  const updates = new Map<string, FeatureUpdate>();
  const metadata = subcommand === 'disable' ? undefined : values.text('metadata');
  if (metadata !== undefined) {
    const maxVersionLevel = levelOf(metadata);
    if (maxVersionLevel === undefined) {
      const supported = supportedVersions().join(', ');
      throw terse(`Unsupported metadata.version ${metadata}. Supported metadata.version are ${supported}`);
    }
    updates.set(METADATA, { feature: METADATA, maxVersionLevel, upgradeType });
  }
  for (const text of values.all('feature')) {
    const [feature, maxVersionLevel] = subcommand === 'disable' ? [text, 0] : nameAndLevel(text);
    if (updates.has(feature)) {
      throw new JavaError('java.lang.RuntimeException', `Feature ${feature} was specified more than once.`);
    }
    updates.set(feature, { feature, maxVersionLevel, upgradeType });
  }
  return [...updates.values()];
}

/** `name=level`. */
function nameAndLevel(text: string): [string, number] {
  const equals = text.indexOf('=');
  const failed = (why: string) =>
    new JavaError('java.lang.RuntimeException', `Can't parse feature=level string ${text}: ${why}`);
  if (equals < 0) throw failed('equals sign not found.');
  const level = text.slice(equals + 1).trim();
  const number = /^[+-]?\d+$/.test(level) ? Number(level) : Number.NaN;
  if (!(number >= -32_768 && number <= 32_767)) throw failed(`unable to parse ${level} as a short.`);
  return [text.slice(0, equals).trim(), number];
}
