import { Hono } from 'hono';
import { problemsOf } from '../../backup/read/status_problems.ts';
import { describeBackup } from '../../client/admin/backup.ts';
import type { Backup } from '../api/backup.ts';
import type { ConsoleServices } from '../console_services.ts';
import { needs } from '../needs.ts';
import { orRefuse } from '../refusal.ts';

const NO_BACKUP: Backup = {
  url: null,
  ageMs: null,
  problems: [],
  restorePoints: [],
  oldestRestorePointMs: null,
  partialRestorePointMs: null,
  provenRestorePointMs: null,
  gaps: [],
};

/** `/api/v1/backup` */
export function backupRoutes({ node }: ConsoleServices): Hono {
  return new Hono().get('/api/v1/backup', needs('viewer', 'DESCRIBE Cluster'), async context => {
    const { backup, membership } = node.parts;
    const status = membership === undefined ? orRefuse(await describeBackup(node.client)) : backup?.status;
    if (status === undefined) return context.json(NO_BACKUP);
    const { ageMs, gaps, oldestPointMs, points, url } = status;
    return context.json({
      url,
      ageMs: ageMs < 0 ? null : ageMs,
      problems: problemsOf(status),
      restorePoints: points,
      oldestRestorePointMs: oldestPointMs < 0 ? null : oldestPointMs,
      partialRestorePointMs: status.partialMs || null,
      provenRestorePointMs: status.provenMs || null,
      gaps: gaps.map(gap => ({
        ...gap,
        startOffset: String(gap.startOffset),
        endOffset: String(gap.endOffset),
      })),
    } satisfies Backup);
  });
}
