import type { NodeId, Uuid } from '../../model/ids.ts';
import type { VersionBounds } from '../features.ts';
import { type MetadataRecord, metadataRecord } from '../metadata_record.ts';
import { featuresToRecord, type ListenerEndpoint } from './broker_registration.ts';
import { type NodeRelease, releaseToRecord } from './node_release.ts';

/** A controller's registration in the metadata. Immutable: each change creates a new one. */
export interface ControllerRegistration {
  readonly id: NodeId;
  readonly incarnationId: Uuid;
  readonly zkMigrationReady: boolean;
  readonly listeners: readonly ListenerEndpoint[];
  readonly features: ReadonlyMap<string, VersionBounds>;
  /** Null if the node reported none, or an older controller dropped it. */
  readonly release: NodeRelease | null;
}

export function controllerToRecord(controller: ControllerRegistration): MetadataRecord {
  return metadataRecord('RegisterControllerRecord', 0, {
    controllerId: controller.id,
    incarnationId: controller.incarnationId,
    zkMigrationReady: controller.zkMigrationReady,
    endPoints: controller.listeners.map(listener => ({ ...listener })),
    features: featuresToRecord(controller.features),
    release: releaseToRecord(controller.release),
  });
}
