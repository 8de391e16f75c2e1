import type { BrokerParts } from '../../../broker/broker_parts.ts';
import { aliveBrokerNodes, type BrokerNode } from '../../../handlers/cluster_view.ts';
import { DescribeTransactions } from '../../../messages/65_describe_transactions.ts';
import { ListTransactions } from '../../../messages/66_list_transactions.ts';
import { Errors } from '../../../model/error_codes.ts';
import { failed } from '../../../model/failure.ts';
import { asProducerId, NO_NODE } from '../../../model/ids.ts';
import { TRANSACTION_STATE_TOPIC } from '../../../model/topic_name.ts';
import type { PeerSender } from '../../../peers/peer_sender.ts';

const OPTIONS = { timeoutMs: 5000 };
/** The states in which a transaction still holds partitions. */
const UNFINISHED = ['Ongoing', 'PrepareCommit', 'PrepareAbort'];

/**
 * Asks all transaction coordinators for the unfinished transactions of some producers.
 * @returns the partitions of the transactions (`orders-0`) by producer id; undefined when a coordinator did not answer
 */
export async function openAtCoordinators(
  { metadata: { image }, node, peers }: Pick<BrokerParts, 'metadata' | 'node' | 'peers'>,
  producers: ReadonlySet<bigint>,
): Promise<ReadonlyMap<bigint, ReadonlySet<string>> | undefined> {
  const coordinated = image.topics.byName(TRANSACTION_STATE_TOPIC)?.partitions ?? [];
  if (coordinated.some(({ leader }) => leader === NO_NODE)) return undefined;
  const nodes = aliveBrokerNodes(image, node.current.interBrokerListenerName);
  const answers = await Promise.all(nodes.map(each => openAt(each, peers, producers)));
  const open = new Map<bigint, Set<string>>();
  for (const answer of answers) {
    if (answer === undefined) return undefined;
    for (const { producerId, topics } of answer) {
      const names = open.get(producerId) ?? new Set();
      open.set(producerId, names);
      for (const { partitions, topic } of topics) {
        for (const partition of partitions) names.add(`${topic}-${partition}`);
      }
    }
  }
  return open;
}

async function openAt(node: BrokerNode, peers: PeerSender, producers: ReadonlySet<bigint>) {
  const producerIdFilters = Array.from(producers, asProducerId);
  const request = { stateFilters: UNFINISHED, producerIdFilters };
  const listed = await peers.send(node, ListTransactions, request, OPTIONS);
  if (failed(listed) || listed.errorCode !== Errors.NONE) return undefined;
  const transactionalIds = listed.transactionStates.map(({ transactionalId }) => transactionalId);
  if (transactionalIds.length === 0) return [];
  const described = await peers.send(node, DescribeTransactions, { transactionalIds }, OPTIONS);
  if (failed(described)) return undefined;
  const { transactionStates } = described;
  return transactionStates.every(({ errorCode }) => errorCode === Errors.NONE)
    ? transactionStates
    : undefined;
}
