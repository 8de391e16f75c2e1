import { DeleteTopics } from '../../messages/20_delete_topics.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { auditChanges } from '../audit_changes.ts';
import { accessOf } from '../authorization/access.ts';
import { decidedByController } from '../decided_by_controller.ts';
import { withMutationQuota } from '../quotas/mutation_quota.ts';

/** The first version whose clients know THROTTLING_QUOTA_EXCEEDED (KIP-599). */
const FIRST_STRICT_VERSION = 5;

/** From this version on, requests can name topics by id. */
const FIRST_VERSION_BY_ID = 6;

export const handleDeleteTopics = decidedByController(
  DeleteTopics,
  async (here, request, context) => {
    const access = accessOf(context, here);
    const mayDeleteAll = access.allows('DELETE Cluster');
    const rights = {
      checkDescribe: (topic: string) => (mayDeleteAll ? undefined : access.check('DESCRIBE Topic', topic)),
      checkDelete: (topic: string) => (mayDeleteAll ? undefined : access.check('DELETE Topic', topic)),
    };
    const response = await withMutationQuota(here, { context, strictSince: FIRST_STRICT_VERSION }, charge =>
      here.controller.deleteTopics(request, { version: context.apiVersion, charge, rights }),
    );
    if (failed(response)) return response;
    const resources = response.responses
      .filter(({ errorCode }) => errorCode === Errors.NONE)
      .map(({ name }) => `Topic:${name}`);
    auditChanges(here.audit, {
      context,
      subject: 'topics',
      operation: request.purge ? 'PURGE' : 'DELETE',
      resources,
    });
    return response;
  },
  ({ topics, topicNames }, { code, message }, version) => {
    const named = version >= FIRST_VERSION_BY_ID ? topics : topicNames.map(name => ({ name }));
    return { responses: named.map(topic => ({ ...topic, errorCode: code, errorMessage: message })) };
  },
);
