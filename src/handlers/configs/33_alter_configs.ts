import { AlterConfigs, type AlterConfigsRequest } from '../../messages/33_alter_configs.ts';
import { replacingChanges } from '../../settings/config_changes.ts';
import { decidedByController } from '../decided_by_controller.ts';
import { alterAllowed, alterResult, checkOwnSettings, handledLocallyFirst } from './altered_configs.ts';

type AlteredResource = AlterConfigsRequest['resources'][number];

const askController = decidedByController(
  AlterConfigs,
  (here, request, context) =>
    alterAllowed(request, { here, context }, allowed => here.controller.alterConfigs(allowed)),
  ({ resources }, failure) => ({
    throttleTimeMs: 0,
    responses: resources.map(resource => alterResult(resource, failure)),
  }),
);

export const handleAlterConfigs = handledLocallyFirst<AlteredResource, AlterConfigsRequest>(
  () => async (resource, services) => {
    const { resourceType: type, resourceName: name, configs } = resource;
    const changesOf = (current: ReadonlyMap<string, string>) =>
      replacingChanges({ type, name }, configs, current);
    const refused = await checkOwnSettings({ type, name }, changesOf, services);
    return refused === undefined ? undefined : alterResult(resource, refused);
  },
  askController,
);
