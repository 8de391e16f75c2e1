import {
  IncrementalAlterConfigs,
  type IncrementalAlterConfigsRequest,
} from '../../messages/44_incremental_alter_configs.ts';
import { incrementalChanges } from '../../settings/config_changes.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { auditChanges } from '../audit_changes.ts';
import { decidedByController } from '../decided_by_controller.ts';
import {
  alterAllowed,
  alterResult,
  changeText,
  checkOwnSettings,
  handledLocallyFirst,
} from './altered_configs.ts';
import { alterLoggers, checkLoggersOf } from './broker_loggers.ts';

type AlteredResource = IncrementalAlterConfigsRequest['resources'][number];

const askController = decidedByController(
  IncrementalAlterConfigs,
  (here, request, context) =>
    alterAllowed(request, { here, context }, allowed => here.controller.incrementalAlterConfigs(allowed)),
  ({ resources }, failure) => ({
    throttleTimeMs: 0,
    responses: resources.map(resource => alterResult(resource, failure)),
  }),
);

export const handleIncrementalAlterConfigs = handledLocallyFirst<
  AlteredResource,
  IncrementalAlterConfigsRequest
>(
  ({ validateOnly }) =>
    async (resource, services, context) => {
      if (resource.resourceType === ConfigResourceType.BROKER_LOGGER) {
        const { audit, loggers, nodeId } = services;
        const refused =
          checkLoggersOf(resource.resourceName, nodeId) ??
          alterLoggers(loggers, resource.configs, { validateOnly: true });
        if (refused !== undefined || validateOnly) return alterResult(resource, refused);
        // Recorded first, since the change may turn the audit log off.
        const resources = [changeText(resource)];
        auditChanges(audit, { subject: 'settings', operation: 'ALTER', resources, context });
        return alterResult(resource, alterLoggers(loggers, resource.configs, { validateOnly }));
      }
      const { resourceType: type, resourceName: name, configs } = resource;
      const changesOf = (current: ReadonlyMap<string, string>) =>
        incrementalChanges({ type, name }, configs, current);
      const refused = await checkOwnSettings({ type, name }, changesOf, services);
      return refused === undefined ? undefined : alterResult(resource, refused);
    },
  askController,
);
