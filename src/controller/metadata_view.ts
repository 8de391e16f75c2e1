import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import type { MetadataVersion } from '../metadata/metadata_version.ts';
import type { NodeId } from '../model/ids.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import type { DamagedReplicas } from './partitions/damaged_replicas.ts';

/** The part of the active controller's state from which changes of partitions are computed. */
export interface MetadataView {
  /** This node, which is the active controller. */
  readonly nodeId: NodeId;
  readonly settings: BrokerSettings;
  /** The metadata with all proposed records, committed or not. */
  readonly image: MetadataImage;
  readonly metadataVersion: MetadataVersion;
  readonly damaged: DamagedReplicas;
}
