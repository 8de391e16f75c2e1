import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { BACKUP_CALLS } from '../../peers/calls/backup_calls.ts';
import { serveCalls } from '../calls/serve_calls.ts';

export const SERVED_BACKUP_CALLS = serveCalls(BACKUP_CALLS, {
  fromClients: (_call, _context, { backup }) => ({ status: backup === undefined ? [] : [backup.status] }),
  toBrokers: (call, _context, { backup }) =>
    backup?.handle(call) ??
    new Failure(Errors.INVALID_CONFIG, 'backup.url is not set: give all brokers the same one'),
});
