import { COORDINATOR_KINDS, type CoordinatorKind } from '../../coordinator/coordinator_kinds.ts';
import { partitionOf } from '../../coordinator/partition_of.ts';
import type { FindCoordinator, FindCoordinatorRequest } from '../../messages/10_find_coordinator.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { isSharePartitionKey } from '../../share/state/share_partition_key.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { sendAway } from '../client_software.ts';
import { type BrokerNode, brokerNode, isAlive } from '../cluster_view.ts';
import type { RequestContext } from '../request_context.ts';

type Uses = Services<
  | 'authorizer'
  | 'autoTopics'
  | 'metadata'
  | 'peerLiveness'
  | 'replicas'
  | 'shareStateTopic'
  | 'transactionTopic'
>;

type Response = MessageInput<(typeof FindCoordinator)['response']>;

/** From this version on, a request can name several keys. */
const FIRST_VERSION_WITH_KEYS = 4;
/** From this version on, the key of a share group's state is valid (KIP-932). */
const FIRST_VERSION_WITH_SHARE = 6;
const GROUP = 0;
const TRANSACTION = 1;
const SHARE = 2;

const NO_COORDINATOR = { id: -1, host: '', port: -1 };

/** Finds the coordinators of groups, transactional ids and share partitions. Creates the coordinators' topic when it is first needed. */
export async function handleFindCoordinator(
  request: FindCoordinatorRequest,
  context: RequestContext,
  services: Uses,
): Promise<Response> {
  const { apiVersion } = context;
  const isBatched = apiVersion >= FIRST_VERSION_WITH_KEYS;
  const keys = isBatched ? request.coordinatorKeys : [request.key];
  if (request.keyType === GROUP) context.client.seeksGroup = true;
  const coordinators = await Promise.all(
    keys.map(async key => {
      const found = await find(request.keyType, key, context, services);
      const { id, host, port } = failed(found) ? NO_COORDINATOR : found;
      const errorCode: ErrorCode = failed(found) ? found.code : Errors.NONE;
      return { key, nodeId: id, host, port, errorCode, errorMessage: failed(found) ? found.message : null };
    }),
  );
  if (isBatched) return { errorCode: Errors.NONE, nodeId: 0, host: '', port: 0, coordinators };
  const { key: _, ...only } = coordinators[0]!;
  return { ...only, coordinators: [] };
}

async function find(
  keyType: number,
  key: string,
  context: RequestContext,
  services: Uses,
): Promise<BrokerNode | Failure> {
  const denied = checkKey(keyType, key, context, services);
  if (denied !== undefined) return denied;
  const kind = COORDINATOR_KINDS.find(each => each.keyType === keyType);
  if (kind === undefined) {
    return new Failure(Errors.INVALID_REQUEST, `The key type ${keyType} is not supported by this broker`);
  }
  const missing = await createTopic(kind, services);
  if (missing !== undefined) return missing;
  const { topic: name } = kind;
  await services.peerLiveness.confirmed();
  const { image } = services.metadata;
  const topic = image.topics.byName(name);
  const index = partitionOf(key, Math.max(1, topic?.partitions.length ?? 0));
  const leader = topic?.partitions[index]?.leader;
  const { listenerName } = context.client;
  // An isolated broker would send clients to itself again and again.
  const isIsolated = services.replicas.isIsolated(name, asPartitionIndex(index));
  if (isIsolated) sendAway(context, 'this broker is isolated, and the coordinators may have moved');
  const isUsable = leader !== undefined && !isIsolated && isAlive(image, leader, listenerName);
  const node = isUsable ? brokerNode(image, leader, listenerName) : undefined;
  if (node !== undefined) return node;
  return new Failure(
    Errors.COORDINATOR_NOT_AVAILABLE,
    `${name}-${index} has no leader at the moment: try again`,
  );
}

/** Checks whether the client may know the coordinator. Only nodes ask for the coordinators of share groups. */
function checkKey(
  keyType: number,
  key: string,
  context: RequestContext,
  services: Uses,
): Failure | undefined {
  const access = accessOf(context, services);
  if (keyType === GROUP) return access.check('DESCRIBE Group', key);
  if (keyType === TRANSACTION) return access.check('DESCRIBE TransactionalId', key);
  if (keyType !== SHARE) return undefined;
  if (context.apiVersion < FIRST_VERSION_WITH_SHARE) {
    return new Failure(
      Errors.INVALID_REQUEST,
      `The coordinators of share groups need version ${FIRST_VERSION_WITH_SHARE} of the request`,
    );
  }
  const denied = access.check('CLUSTER_ACTION Cluster');
  if (denied !== undefined || isSharePartitionKey(key)) return denied;
  return new Failure(Errors.INVALID_REQUEST, `"${key}" is not a key in the form GROUP:TOPIC_ID:PARTITION`);
}

/** Creates the topic of a kind of coordinator, unless it exists. */
async function createTopic(
  { service, topic }: CoordinatorKind,
  {
    autoTopics,
    metadata,
    shareStateTopic,
    transactionTopic,
  }: Services<'autoTopics' | 'metadata' | 'shareStateTopic' | 'transactionTopic'>,
): Promise<Failure | undefined> {
  // Both refuse to create the topic while a broker is too old for it.
  if (service === 'transactions') return await transactionTopic.ready();
  if (service === 'shareCoordinator') return await shareStateTopic.ready();
  if (metadata.image.topics.byName(topic) !== undefined) return undefined;
  const errors = await autoTopics.create([topic]);
  if (errors.size === 0) return undefined;
  return new Failure(Errors.COORDINATOR_NOT_AVAILABLE, `${topic} could not be created yet: try again`);
}
