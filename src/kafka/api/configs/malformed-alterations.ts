import type { ConfigAlteration } from './config-rules.ts';

const DELETE = 1;

/** What is wrong with alterations whatever they are of (`ConfigAdminManager.preprocess`, 3.9): INVALID_REQUEST. */
export function malformation(alterations: readonly ConfigAlteration[]): string | undefined {
  if (new Set(alterations.map(({ name }) => name)).size < alterations.length) {
    return 'Error due to duplicate config keys';
  }
  const nulls = alterations.filter(({ value, operation }) => value === null && operation !== DELETE);
  if (nulls.length === 0) return undefined;
  return `Null value not supported for : ${nulls.map(({ name }) => name).join(', ')}`;
}
