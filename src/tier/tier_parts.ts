import type { PartitionLog } from '../log/partition_log.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import type { NodeId } from '../model/ids.ts';
import type { ObjectStore } from '../model/object_store.ts';
import type { Clock, Logger, Random } from '../model/ports.ts';
import type { Endpoint, PeerSender } from '../peers/peer_sender.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';

/** The parts of a broker that tiered storage uses. */
export interface TierParts {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly store: ObjectStore;
  readonly peers: Pick<PeerSender, 'send'>;
  readonly counts: TierCounts;
  readonly settings: () => BrokerSettings;
  readonly image: () => MetadataImage;
  readonly endpoint: (id: NodeId) => Endpoint | undefined;
  /** Whether the image has all that the controller has decided by now. */
  readonly caughtUp: () => Promise<boolean>;
  readonly createCatalogTopic: () => Promise<unknown>;
  readonly storeLogStart: (log: PartitionLog) => Promise<Failure | undefined>;
  /** Whether a deleted range of the log is on its way to the catalog of the trash. */
  readonly isRangePending: (log: PartitionLog) => boolean;
  readonly isStopped: () => boolean;
}

/** Totals since the start, for metrics. */
export class TierCounts {
  copyRequests = 0;
  copyBytes = 0;
  copyErrors = 0;
  fetchRequests = 0;
  fetchBytes = 0;
  fetchErrors = 0;
  deleteRequests = 0;
  deleteErrors = 0;
}

/** A failure after which clients try again. */
export function unavailable(message: string): Failure {
  return new Failure(Errors.REPLICA_NOT_AVAILABLE, message);
}
