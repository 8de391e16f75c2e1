import type { LogTrash } from '../log/trash/log_trash.ts';
import type { LogUndelete } from '../log/trash/log_undelete.ts';
import type { TrashResponse } from '../messages/trash/trash_calls.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import type { Failure } from '../model/failure.ts';
import type { NodeId, Uuid } from '../model/ids.ts';
import type { Clock } from '../model/ports.ts';
import type { TrashCall } from '../peers/calls/trash_calls.ts';
import type { ReplicaManager } from '../replica/replica_manager.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';

/** The parts of a broker that its trash works with. */
export interface TrashParts {
  readonly nodeId: NodeId;
  readonly incarnationId: Uuid;
  readonly clock: Clock;
  readonly settings: () => BrokerSettings;
  readonly image: () => MetadataImage;
  readonly logs: LogTrash;
  readonly undelete: LogUndelete;
  readonly replicas: Pick<ReplicaManager, 'partition' | 'settled'>;
  readonly askController: (call: TrashCall<'toController'>) => Promise<TrashResponse | Failure>;
  readonly askBroker: (id: NodeId, call: TrashCall<'toBrokers'>) => Promise<TrashResponse | Failure>;
  /** Resolves when this node has applied what the controller has decided, or after a timeout. */
  readonly caughtUp: () => Promise<unknown>;
  readonly isStopped: () => boolean;
}
