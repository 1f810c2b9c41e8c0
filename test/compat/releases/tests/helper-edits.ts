/** Text replacements in the releases' helpers, where an internal interface has changed. None may touch public API. */
const EDITS: readonly (readonly [file: string, before: RegExp, after: string])[] = [
  ['support/connect/worker-bed.ts', /(?<!warningsOf.*\s*)errorsOf:/, 'warningsOf: async () => [], $&'],
  ['support/kafka/fake-cluster.ts', /remembersRestarts: .*/, ''],
];

export function withCurrentInternals(path: string, text: string): string {
  return EDITS.filter(([file]) => path.endsWith(file)).reduce(
    (edited, [, before, after]) => edited.replace(before, after),
    text,
  );
}
