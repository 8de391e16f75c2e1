import type { Failure } from '../../model/failure.ts';
import { type ConfigResource, ConfigResourceType } from '../../settings/config_resource.ts';
import type { Access } from './access.ts';

/** Checks whether the client may read or change the settings of a resource. Unknown types have none. */
export function checkConfigRight(
  operation: 'DESCRIBE_CONFIGS' | 'ALTER_CONFIGS',
  { type, name }: ConfigResource,
  access: Access,
): Failure | undefined {
  switch (type) {
    case ConfigResourceType.TOPIC:
      return access.check(`${operation} Topic`, name);
    case ConfigResourceType.GROUP:
      return access.check(`${operation} Group`, name);
    case ConfigResourceType.BROKER:
    case ConfigResourceType.BROKER_LOGGER:
    case ConfigResourceType.CLIENT_METRICS:
      return access.check(`${operation} Cluster`);
    default:
      return undefined;
  }
}
