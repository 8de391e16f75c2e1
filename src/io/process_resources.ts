import process from 'node:process';
import type { Logger } from '../model/ports.ts';
import { descriptorBudget } from './descriptor_budget.ts';
import { processDescriptors } from './descriptor_table.ts';
import { logSystemCallsTo } from './system_calls.ts';

/** A lower limit of open files gets a warning: it leaves room for less than a thousand log files. */
const LOW_LIMIT = 4_096;

/** Reserves file descriptors for a node that has this process to itself, and logs what the system lacks. */
export function reserveResources(logger: Logger): void {
  logSystemCallsTo(logger);
  const { limit, files, clients, http } = descriptorBudget();
  if (limit < LOW_LIMIT) {
    logger.warn('The limit of open files is low. Raise it (ulimit -n, or LimitNOFILE of systemd)', {
      limit,
      files,
      clientConnections: clients,
      httpConnections: http,
    });
  }
  processDescriptors.reserve({
    logger,
    // A log can't stop in the middle of a change. It recovers from an exit, and no disk is marked as failed.
    exhausted: error => {
      logger.error('This node exits because the system gives it no file descriptors. No disk has failed', {
        error,
      });
      process.exit(1);
    },
  });
}
