export const LANGUAGES = ['en', 'zh'] as const;
export type Language = (typeof LANGUAGES)[number];

const KEY = 'language';

let current: Language = (localStorage.getItem(KEY) ?? navigator.language).startsWith('zh') ? 'zh' : 'en';

export function language(): Language {
  return current;
}

export function setLanguage(chosen: Language): void {
  current = chosen;
  localStorage.setItem(KEY, chosen);
}

type Phrase = string | ((...values: never[]) => string);

/**
 * Defines English and Chinese phrases. Each property returns the phrase in the current language, so read it
 * during rendering.
 */
export function texts<Table extends Record<string, readonly [Phrase, Phrase]>>(
  table: Table,
): { readonly [Key in keyof Table]: Table[Key][0] } {
  const getters = Object.entries(table).map(([key, both]) => [
    key,
    { get: () => both[LANGUAGES.indexOf(current)] },
  ]);
  return Object.defineProperties({}, Object.fromEntries(getters)) as { [Key in keyof Table]: Table[Key][0] };
}
