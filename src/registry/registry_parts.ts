import type { RegistryResponse } from '../messages/registry/registry_calls.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import type { ErrorCode } from '../model/error_codes.ts';
import type { Failure } from '../model/failure.ts';
import type { NodeId } from '../model/ids.ts';
import type { Clock, Logger, Random } from '../model/ports.ts';
import type { RegistryCall } from '../peers/calls/registry_calls.ts';
import type { MessageOf } from '../protocol/schema.ts';
import type { Partition } from '../replica/partition.ts';
import type { SchemaJudge } from './schema_judge.ts';

type Answered = Promise<MessageOf<typeof RegistryResponse> | Failure>;

/** The parts of a node that its registry uses. */
export interface RegistryParts {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly judge: SchemaJudge;
  readonly image: () => MetadataImage;
  /** Waits briefly for all committed metadata. @returns whether this node has it */
  readonly caughtUp: () => Promise<boolean>;
  /** This node's replica of `_schemas`. */
  readonly replica: (topicId: string) => Partition | Failure;
  readonly createTopic: () => Promise<ErrorCode | undefined>;
  readonly askBroker: (id: NodeId, call: RegistryCall<'toBrokers'>) => Answered;
  readonly askController: (call: RegistryCall<'toController'>) => Answered;
}
