import { Store } from './store.ts';

type Theme = 'system' | 'light' | 'dark';
type TimeZone = 'local' | 'utc';

/** Preferences that are stored in the browser. */
interface Preferences {
  readonly theme: Theme;
  readonly timeZone: TimeZone;
}

const KEY = 'odradek.preferences';
const DEFAULTS: Preferences = { theme: 'system', timeZone: 'local' };

export const preferences = new Store<Preferences>(DEFAULTS);
/** The current theme, with `system` resolved. */
export const shownTheme = new Store<'light' | 'dark'>('light');

export function prefer(change: Partial<Preferences>): void {
  preferences.set({ ...preferences.value, ...change });
  try {
    localStorage.setItem(KEY, JSON.stringify(preferences.value));
  } catch {
    // Without storage, the choice lasts until the page is closed.
  }
  showTheme();
}

/** Loads the stored preferences, and follows the theme of the system. */
export function startPreferences(): void {
  try {
    const kept = JSON.parse(localStorage.getItem(KEY) ?? '{}') as Partial<Preferences>;
    preferences.set({ ...DEFAULTS, ...kept });
  } catch {
    preferences.set(DEFAULTS);
  }
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', showTheme);
  showTheme();
}

function showTheme(): void {
  const { theme } = preferences.value;
  const isDark =
    theme === 'dark' || (theme === 'system' && matchMedia('(prefers-color-scheme: dark)').matches);
  const shown = isDark ? 'dark' : 'light';
  document.documentElement.dataset['theme'] = shown;
  shownTheme.set(shown);
}
