import { failed } from '../../model/failure.ts';
import { MIRROR_CALLS } from '../../peers/calls/mirror_calls.ts';
import { auditChanges } from '../audit_changes.ts';
import { serveCalls } from '../calls/serve_calls.ts';

export const SERVED_MIRROR_CALLS = serveCalls(MIRROR_CALLS, {
  async fromClients(call, context, { audit, mirrors }) {
    const answer = await mirrors.answerClient(call);
    if (call.operation !== 'status' && !call.isDryRun && !failed(answer) && answer.waitsFor === undefined) {
      const resources = [`Mirror:${call.mirror} (${call.operation})`];
      auditChanges(audit, { context, subject: 'topics', operation: 'ALTER', resources });
    }
    return answer;
  },
  toBrokers: (call, _context, { mirrors }) => mirrors.answerBroker(call),
  toController: (controller, call) => controller.changeMirror(call),
});
