/** The times of RFC 3339, without leap seconds: `Date.parse` alone takes many other forms as well. */
const FORM = /^\d{4}-\d\d-\d\dT(?:[01]\d|2[0-3]):\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/;

/** Reads a time such as `2030-01-31T12:00:00Z` as milliseconds since 1970; undefined for any other text. */
export function parseTime(text: unknown): number | undefined {
  const time = typeof text === 'string' ? text.toUpperCase() : '';
  const timeMs = FORM.test(time) ? Date.parse(time) : Number.NaN;
  return Number.isNaN(timeMs) ? undefined : timeMs;
}

/** Writes milliseconds since 1970 as `2030-01-31T12:00:00.000Z`. */
export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
