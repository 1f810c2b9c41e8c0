import { wholeMatch } from '../../../core/patterns.ts';

/** An entry of `replica.identity.autoset.values`. */
interface IdentityRule {
  readonly tables: RegExp;
  /** As in `pg_class.relreplident`. */
  readonly kind: string;
  readonly keyword: string;
  readonly index: string | undefined;
}

/** Throws if an entry is invalid. */
export function identityRules(entries: readonly string[]): IdentityRule[] {
  const key = 'replica.identity.autoset.values';
  return entries.map((entry) => {
    const [, pattern, word, index] = /^(.+):\s*(DEFAULT|FULL|NOTHING|INDEX\s+(\S+))$/i.exec(entry) ?? [];
    if (pattern === undefined || word === undefined)
      throw new Error('Write SCHEMA.TABLE:IDENTITY, where IDENTITY is DEFAULT, FULL, NOTHING or INDEX NAME.');
    return {
      tables: wholeMatch(key, pattern.trim(), { ignoresCase: true }),
      kind: word.charAt(0).toLowerCase(),
      keyword: index === undefined ? word.toUpperCase() : 'USING INDEX',
      index,
    };
  });
}
