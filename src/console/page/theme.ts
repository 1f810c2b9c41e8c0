export const THEMES = ['system', 'light', 'dark'] as const;
export type Theme = (typeof THEMES)[number];

const KEY = 'theme';

export function currentTheme(): Theme {
  return THEMES.find((each) => each === localStorage.getItem(KEY)) ?? 'system';
}

export function showTheme(): void {
  document.documentElement.dataset['theme'] = currentTheme();
}

export function setTheme(theme: string): void {
  localStorage.setItem(KEY, theme);
  showTheme();
}
