import { endMarker, type TransactionEnd } from '../../coordinator/end_marker.ts';
import type { WriteTxnMarkers, WriteTxnMarkersRequest } from '../../messages/27_write_txn_markers.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex, asProducerEpoch, asProducerId, offsetAfter } from '../../model/ids.ts';
import { GROUP_OFFSETS_TOPIC } from '../../model/topic_name.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Refuse } from '../api_handler.ts';
import type { Services } from '../broker_services.ts';
import { findPartition } from '../find_partition.ts';
import type { RequestContext } from '../request_context.ts';

type Uses = Services<'clock' | 'groups' | 'metadata' | 'replicas'>;

type Response = MessageInput<(typeof WriteTxnMarkers)['response']>;
type Marker = WriteTxnMarkersRequest['markers'][number];

const ALL_ACKS = -1;
/** The transaction coordinator sends a marker again if it is not committed in this time. */
const COMMIT_TIMEOUT_MS = 10_000;
const V2 = 2;

export const refuseMarkers: Refuse<typeof WriteTxnMarkers> = ({ markers }, { code: errorCode }) => ({
  markers: markers.map(({ producerId, topics }) => ({
    producerId,
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map(partitionIndex => ({ partitionIndex, errorCode })),
    })),
  })),
});

/** Writes the markers that end transactions to partitions that this broker leads. Responds when all are committed. */
export async function handleWriteTxnMarkers(
  request: WriteTxnMarkersRequest,
  _context: RequestContext,
  services: Uses,
): Promise<Response> {
  return { markers: await Promise.all(request.markers.map(marker => writeMarker(marker, services))) };
}

async function writeMarker(marker: Marker, services: Uses): Promise<Response['markers'][number]> {
  const { coordinatorEpoch, producerEpoch, producerId, topics, transactionResult, transactionVersion } =
    marker;
  const end: TransactionEnd = {
    producerId: asProducerId(producerId),
    producerEpoch: asProducerEpoch(producerEpoch),
    coordinatorEpoch,
    isCommit: transactionResult,
    protocol: transactionVersion >= V2 ? 'v2' : 'v1',
  };
  const written = topics.map(async ({ name, partitionIndexes }) => ({
    name,
    partitions: await Promise.all(
      partitionIndexes.map(async partitionIndex => ({
        partitionIndex,
        errorCode: (await endIn(name, partitionIndex, end, services))?.code ?? Errors.NONE,
      })),
    ),
  }));
  return { producerId, topics: await Promise.all(written) };
}

async function endIn(
  topic: string,
  index: number,
  end: TransactionEnd,
  services: Uses,
): Promise<Failure | undefined> {
  if (topic !== GROUP_OFFSETS_TOPIC) return await appendTo(topic, index, end, services);
  const failure = await services.groups.endTransaction(asPartitionIndex(index), end);
  return failure !== undefined && isCoordinatorError(failure.code)
    ? new Failure(Errors.NOT_LEADER_OR_FOLLOWER, failure.message)
    : failure;
}

/** These errors become NOT_LEADER_OR_FOLLOWER, after which the transaction coordinator looks for the new leader. */
function isCoordinatorError(code: ErrorCode): boolean {
  return (
    code === Errors.NOT_COORDINATOR ||
    code === Errors.COORDINATOR_LOAD_IN_PROGRESS ||
    code === Errors.COORDINATOR_NOT_AVAILABLE
  );
}

async function appendTo(
  topic: string,
  index: number,
  end: TransactionEnd,
  services: Uses,
): Promise<Failure | undefined> {
  const { clock } = services;
  const partition = findPartition(topic, index, services);
  if (failed(partition)) return partition;
  // The transaction's records were refused, and a marker would take an offset of the source.
  if (partition.config.importStatus !== undefined && partition.isLeader) return partition.isolationFailure();
  const marker = endMarker(end, clock.nowMs(), partition.leaderEpoch);
  const appended = partition.append(marker, {
    requiredAcks: ALL_ACKS,
    origin: 'coordinator',
    markerProtocol: end.protocol,
  });
  if (failed(appended)) return appended;
  return await new Promise(resolve => {
    const timer = clock.startTimer(COMMIT_TIMEOUT_MS, () =>
      resolve(
        new Failure(
          Errors.REQUEST_TIMED_OUT,
          `The marker in ${partition.name} was not committed within ${COMMIT_TIMEOUT_MS} ms`,
        ),
      ),
    );
    partition.whenCommitted(offsetAfter(appended.lastOffset, 1), failure => {
      timer.cancel();
      resolve(failure);
    });
  });
}
