/** Puts into words how many more machines a cluster can lose; null if that is not known. */
export function survivalText(machines: number | null): string {
  if (machines === null) return 'unknown';
  if (machines === 0) return 'none';
  return machines === 1 ? 'one more machine' : `${machines} more machines`;
}
