import type { Backup } from '../../../../src/console/api/backup.ts';

/** A backup that has kept up until this time, with a gap two days before. */
export function backupAt(nowMs: number, name: (short: string) => string): Backup {
  const url = `s3://acme/${name('production')}`;
  return {
    url,
    ageMs: 2000,
    problems: [],
    restorePoints: Array.from({ length: 10 }, (_, at) => ({
      sequence: 120_960 - at,
      timeMs: nowMs - 2000 - at * 5000,
      topicCount: 11,
      sizeBytes: 48_000_000_000 - at * 9_000_000,
    })),
    oldestRestorePointMs: nowMs - 7 * 86_400_000,
    partialRestorePointMs: null,
    provenRestorePointMs: nowMs - 5 * 3_600_000,
    gaps: [
      {
        timeMs: nowMs - 2 * 86_400_000,
        topic: name('orders'),
        partition: 1,
        startOffset: '5120',
        endOffset: '6000',
      },
    ],
    setup: {
      url: `${url}?region=eu-west-1`,
      intervalMs: 5000,
      retentionMs: 7 * 86_400_000,
      rehearsalBytesPerSecond: 4 * 1024 * 1024,
      topicPatterns: ['*', `!${name('clicks')}`],
      includedCount: 11,
      leftOutCount: 1,
      leftOut: [name('clicks')],
    },
  };
}
