import type { PartitionLog } from '../../log/partition_log.ts';
import type { BackupResponse } from '../../messages/backup/backup_calls.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { NodeId, Offset, Uuid } from '../../model/ids.ts';
import type { Clock, Logger, Random } from '../../model/ports.ts';
import type { BackupCall } from '../../peers/calls/backup_calls.ts';
import type { ReplicaManager } from '../../replica/replica_manager.ts';
import type { DynamicSettings } from '../../settings/dynamic_settings.ts';
import type { TransactionCoordinator } from '../../transaction/transaction_coordinator.ts';
import type { BackupStore } from '../format/backup_store.ts';

/** The parts of a broker that the backup uses. */
export interface BackupParts {
  readonly incarnationId: Uuid;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly node: DynamicSettings;
  readonly store: BackupStore;
  readonly replicas: ReplicaManager;
  readonly transactions: TransactionCoordinator;
  /** The offset up to which a log of this broker is compacted; 0 if it never was. */
  readonly cleanedOffsetOf: (log: PartitionLog) => Offset;
  readonly clusterId: () => string;
  readonly image: () => MetadataImage;
  /** Waits for the metadata that is committed now. @returns whether the image has it */
  readonly caughtUp: () => Promise<boolean>;
  readonly askBroker: (id: NodeId, call: BackupCall, extraMs?: number) => Promise<BackupResponse | Failure>;
}

/** The reason why a round makes no restore point. */
export const obstacle = (text: string) => new Failure(Errors.OPERATION_NOT_ATTEMPTED, text);
