import assert from 'node:assert/strict';
import { test } from 'node:test';
import { statusInHeader } from '../../src/backup/read/status_problems.ts';
import type { ManifestHeader } from '../../src/messages/backup/backup_manifest.ts';

const NOW_MS = Date.UTC(2026, 0);

function unprovenMsSince(sinceMs: number): number {
  const rehearsal = [{ provenMs: 0, sinceMs, sequence: 0, checkedExtents: 0 }];
  return statusInHeader({ earliestMs: NOW_MS, gaps: [], rehearsal } as unknown as ManifestHeader).unprovenMs;
}

test('a backup that began with a doubted clock has not been unproven since 1970', () => {
  assert.deepEqual([unprovenMsSince(4_000), unprovenMsSince(NOW_MS - 4_000)], [0, 4_000]);
});
