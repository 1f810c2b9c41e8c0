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
