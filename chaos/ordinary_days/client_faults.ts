/*
 * The outcomes that follow from a client's own code or settings. A day that has only these is not run again.
 * Each entry is as narrow as its evidence. A seed in the evidence shows the outcome with `--engine kafka`.
 */
import type { ClientName } from '../../conformance/applications/clients.ts';
import { hasNoPlace, type Outcome, type OutcomeKind, wasTakenForRetry } from './outcome.ts';
import { type Event, OUTAGES } from './plan.ts';

interface ClientFault {
  readonly name: string;
  /** Without it, every client. */
  readonly clients?: readonly ClientName[];
  readonly kinds: readonly OutcomeKind[];
  readonly when?: (outcome: Outcome) => boolean;
  readonly evidence: string;
}

const BROKER_DOWN: readonly Event[] = ['restart', 'kill', 'rolling-restart', 'quiet-week', ...OUTAGES];
const MOVES: readonly Event[] = ['election', 'reassignment'];
const NEW_LOGS: readonly Event[] = ['new-topic', 'restore'];

const isAt = ({ occasion }: Outcome, ...lists: (readonly Event[])[]) =>
  lists.flat().includes(occasion as Event);
const isIdempotent = ({ service }: Outcome) => service.habits.includes('idempotent');
/** Whether a topic has come back without the partitions that were added to it. */
const hasFewerPartitions = (outcome: Outcome) =>
  isAt(outcome, NEW_LOGS) && outcome.events.includes('more-partitions');
/** A restarted broker takes its partitions back a little later, perhaps during the next event. */
const mayChangeLeaders = (outcome: Outcome) =>
  isAt(outcome, BROKER_DOWN, MOVES) ||
  (outcome.brokers > 1 && BROKER_DOWN.includes(outcome.events.at(-2) ?? 'start'));
/** Whether the producer has repeated requests, and only for reasons that Kafka gives on such an occasion too. */
const hasRetriedByRight = (outcome: Outcome) =>
  outcome.retries.length > 0 &&
  (isAt(outcome, OUTAGES) || !outcome.retries.some(reason => reason.includes('in-sync replicas')));

/** Whether a stopped broker has refused kafka-python, while it is connected to every running broker. */
function hasAskedStoppedBroker({ detail, stoppedBrokers = [], brokers }: Outcome): boolean {
  const [, address = '', connections] =
    /ECONNREFUSED from (\S+) in the coordinator's look-up, with connections to (\d+)/.exec(detail) ?? [];
  return stoppedBrokers.includes(address) && Number(connections) >= brokers - stoppedBrokers.length;
}

const CLIENT_FAULTS: readonly ClientFault[] = [
  {
    name: 'a retry without idempotence',
    kinds: ['stored twice', 'stored out of order'],
    when: outcome => !isIdempotent(outcome) && (mayChangeLeaders(outcome) || isAt(outcome, NEW_LOGS)),
    evidence: 'No broker can recognize or order batches without sequence numbers. Seed 9',
  },
  {
    name: 'acks=1',
    clients: ['platformatic', 'sarama'],
    kinds: ['lost'],
    when: outcome =>
      !isIdempotent(outcome) &&
      outcome.brokers > 1 &&
      isAt(outcome, ['kill', 'outage']) &&
      outcome.detail.includes('acknowledged at'),
    evidence:
      'The default of both. After a crash, the next leader lacks the record, and gives its offset to another record. Seeds 1 and 9',
  },
  {
    name: 'concurrent sends have no order',
    clients: ['kafkajs', 'platformatic', 'kafka-go'],
    kinds: ['stored out of order'],
    when: ({ service }) => service.isConcurrent,
    evidence: 'Each call looks up metadata and retries by itself. Seed 9',
  },
  {
    name: 'kafkajs takes sequence numbers back',
    clients: ['kafkajs'],
    kinds: ['lost', 'stored twice', 'send failed'],
    when: outcome =>
      isIdempotent(outcome) &&
      hasRetriedByRight(outcome) &&
      (outcome.kind !== 'send failed' || outcome.detail.includes('out of order sequence')),
    evidence:
      'After a failed request, producer/sendMessages.js gives the numbers of all its batches to the next send, even those of written batches. Seed 9',
  },
  {
    name: 'kafkajs does not retry at a broker that has answered',
    clients: ['kafkajs'],
    kinds: ['lost'],
    when: outcome => mayChangeLeaders(outcome) && hasRetriedByRight(outcome) && hasNoPlace(outcome.detail),
    evidence:
      'producer/sendMessages.js skips each broker that has taken another part of the call, even if it now leads the refused partition. The result then lacks that partition. Traced in the log of seed 133, and not seen on Kafka',
  },
  {
    name: '@platformatic/kafka starts its sequence numbers again',
    clients: ['platformatic'],
    kinds: ['lost', 'stored twice'],
    when: outcome =>
      isIdempotent(outcome) &&
      outcome.service.isConcurrent &&
      isAt(outcome, BROKER_DOWN) &&
      outcome.retries.includes('a failure of produce') &&
      (outcome.kind !== 'lost' || wasTakenForRetry(outcome.detail)),
    evidence:
      'After a failed send, producer.js clears the numbers, although a send that waits for metadata keeps the old producer id. It also repeats written batches under a new id. Seed 38 has the repeats. The loss was traced in the log of seed 69, and not seen on Kafka. A dropped record whose offset goes to the retry of an earlier send looks the same',
  },
  {
    name: 'a send gives up after a few retries',
    clients: ['kafkajs', 'platformatic', 'sarama', 'kafka-go'],
    kinds: ['send failed'],
    when: outcome => outcome.isAfter !== true && isAt(outcome, BROKER_DOWN, MOVES),
    evidence: 'Their default retries last between 0.3 and 10 s. Seeds 1, 4 and 9',
  },
  {
    name: 'the delivery timeout is shorter than the outage',
    kinds: ['send failed'],
    when: outcome =>
      outcome.isAfter !== true && isAt(outcome, OUTAGES) && outcome.service.habits.includes('short-delivery'),
    evidence: 'The habit short-delivery',
  },
  {
    name: 'a consumer starts again from its last commit',
    clients: ['kafkajs', 'platformatic', 'franz-go', 'sarama', 'kafka-go'],
    kinds: ['processed twice'],
    when: mayChangeLeaders,
    evidence:
      'They join their group again when they lose the coordinator, and drop the positions that it has not stored. Seeds 4 and 9',
  },
  {
    name: 'a consumer leaves records uncommitted in a rebalance',
    clients: ['platformatic', 'kafka-go'],
    kinds: ['processed twice'],
    when: ({ service }) => service.consumers > 1,
    evidence: 'Seed 9',
  },
  {
    name: 'a consumer reports lost connections',
    clients: ['platformatic', 'franz-go', 'sarama', 'kafka-go'],
    kinds: ['consumer error'],
    when: outcome =>
      isAt(outcome, BROKER_DOWN) && /connection|EOF|broken pipe|i\/o timeout/i.test(outcome.detail),
    evidence: 'Seed 4',
  },
  {
    name: 'kafka-python reports a refused connection during an outage',
    clients: ['kafka-python'],
    kinds: ['consumer error'],
    when: outcome => hasAskedStoppedBroker(outcome) && (outcome.brokers === 1 || isAt(outcome, ['outage'])),
    evidence:
      'After a failed look-up of the coordinator, ensure_coordinator_ready_async refreshes the metadata, and does not catch its failure. On Kafka, 13 of 16 consumers raised it when all brokers were killed. If one runs and has a fetch in flight, the client may still ask a dead broker: seed 204',
  },
  {
    name: 'kafka-python stops sending when a retried batch expires',
    clients: ['kafka-python'],
    kinds: ['producer stands still'],
    when: outcome =>
      isAt(outcome, OUTAGES) &&
      isIdempotent(outcome) &&
      outcome.detail.includes('KafkaTimeoutError: Expiring'),
    evidence:
      'sender.py then drops the producer id, and init_producer_id asks for an id only in the state UNINITIALIZED. Seed 26',
  },
  {
    name: 'kafkajs commits while it joins its group again',
    clients: ['kafkajs'],
    kinds: ['consumer error'],
    when: outcome =>
      outcome.service.habits.includes('manual-commits') &&
      mayChangeLeaders(outcome) &&
      outcome.detail.includes('generation id is not valid'),
    evidence:
      'A refused fetch makes it join again, while handlers still commit with the old generation. On Kafka, eight moves of replicas ended seven busy consumers',
  },
  {
    name: '@platformatic/kafka gives up on a partition without a leader',
    clients: ['platformatic'],
    kinds: ['consumer error'],
    when: outcome => isAt(outcome, ['outage']) && outcome.detail.includes('There is no leader'),
    evidence:
      'Its stream ends after four attempts. On Kafka the error names the refused connection instead. Seed 113',
  },
  {
    name: '@platformatic/kafka gives up on a group without a coordinator',
    clients: ['platformatic'],
    kinds: ['consumer error'],
    when: ({ detail, stoppedBrokers = [] }) =>
      stoppedBrokers.length > 1 && /joinGroup failed.*The coordinator is not available/s.test(detail),
    evidence:
      'It ends after four attempts to join. In seed 91 the coordinator was the isolated survivor. On Kafka that seed has failed fetches and joins too, but there the coordinator was killed',
  },
  {
    name: '@platformatic/kafka uses up its attempts to join during an outage',
    clients: ['platformatic'],
    kinds: ['consumer error'],
    when: outcome =>
      isAt(outcome, ['outage']) &&
      /joinGroup failed 4 times\. (metadata failed 4 times\. ){3}.*not the correct coordinator/.test(
        outcome.detail,
      ),
    evidence:
      'Three attempts fail while brokers are down, and the last goes to the former coordinator, which has just started. Traced in seed 91. On Kafka the outage outlasted all four',
  },
  {
    name: 'sarama gives up on a partition without a leader',
    clients: ['sarama'],
    kinds: ['consumer error'],
    when: ({ detail, stoppedBrokers = [] }) =>
      stoppedBrokers.length > 1 && detail.includes('there is currently no leader'),
    evidence:
      "Its session ends if the coordinator is down, and Consume can't start another without a majority. On Kafka the error names the refused connection instead. Seed 68, if the coordinator is killed",
  },
  {
    name: 'kafka-go passes retriable errors on',
    clients: ['kafka-go'],
    kinds: ['consumer error'],
    when: outcome => mayChangeLeaders(outcome) && /(^|error: )\[(5|6|14|15|16)\]/.test(outcome.detail),
    evidence: 'These are the errors about leaders and coordinators. Seeds 8 and 9',
  },
  {
    name: '@platformatic/kafka repeats a fetch at the former leader',
    clients: ['platformatic'],
    kinds: ['consumer error'],
    when: outcome => mayChangeLeaders(outcome) && /(^|error: )fetch failed/.test(outcome.detail),
    evidence:
      'Its stream ends if that broker is gone, or if the partitions of a fetch get different leaders. Seed 9',
  },
  {
    name: '@platformatic/kafka commits records that are still in its buffer',
    clients: ['platformatic'],
    kinds: ['skipped in the buffer'],
    when: ({ service }) => !service.habits.includes('manual-commits'),
    evidence:
      'Its autocommit follows each fetch (messages-stream.js), and a failed stream drops its buffer. On Kafka, a slow consumer skipped its buffered records when the broker was killed',
  },
  {
    name: "franz-go keeps a deleted topic's id",
    clients: ['franz-go'],
    kinds: ['send failed'],
    when: outcome => isAt(outcome, NEW_LOGS) && outcome.detail.includes('UNKNOWN_TOPIC_ID'),
    evidence: 'By design, until the application calls PurgeTopicsFromClient. Seeds 1 and 4',
  },
  {
    name: "librdkafka keeps a deleted topic's leaders",
    clients: ['librdkafka'],
    kinds: ['producer stands still', 'send failed'],
    when: outcome =>
      isAt(outcome, ['new-topic']) &&
      outcome.hasStaleLeaders === true &&
      (outcome.kind !== 'send failed' ||
        (outcome.service.habits.includes('short-delivery') && outcome.detail.includes('Message timed out'))),
    evidence:
      'It ignores metadata whose leader epoch is below that of the deleted topic. Seed 1. With a short delivery timeout, the waiting records expire: seed 328',
  },
  {
    name: "sarama keeps a deleted topic's number of partitions",
    clients: ['sarama'],
    kinds: ['send failed'],
    when: outcome => hasFewerPartitions(outcome) && outcome.detail.includes('does not exist'),
    evidence: 'It chooses a partition from its cached metadata, and retries only that partition',
  },
  {
    name: "kafka-go keeps a deleted topic's number of partitions",
    clients: ['kafka-go'],
    kinds: ['send failed'],
    // The new topic has the partitions 0 to 2.
    when: outcome =>
      hasFewerPartitions(outcome) &&
      /topic partition not found \(topic="\S+-orders" partition=[3-9]\)/.test(outcome.detail),
    evidence:
      'It chooses a partition from metadata that is up to 6 s old. If it renews that while the batch waits, protocol/produce/produce.go fails the batch without a request. Traced in seed 62, and not seen on Kafka',
  },
  {
    name: 'aborted records are delivered',
    clients: ['kafkajs', 'platformatic', 'kafka-go'],
    kinds: ['aborted record'],
    evidence:
      'kafkajs overlooks aborted transactions that overlap. @platformatic/kafka filters a transaction only if its marker is in the same response, and kafka-go never. --pasts',
  },
  {
    name: '@platformatic/kafka takes committed records for aborted records',
    clients: ['platformatic'],
    kinds: ['skipped'],
    // Compaction leaves six committed records of the transactions in these logs.
    when: ({ occasion, detail }) =>
      (occasion === 'restored' || occasion === 'mirrored') && /^[1-6], first inner/.test(detail),
    evidence:
      "consumer.js ends an aborted transaction at its producer's last abort marker in the response. A copy made during compaction can have a later marker without records. Traced in the log of seed 379. On Kafka, an abort, a commit and an abort without records hide the committed record",
  },
  {
    name: 'kafka-go delivers markers',
    clients: ['kafka-go'],
    kinds: ['marker'],
    evidence: 'Its message_reader.go does not know control batches. --pasts',
  },
];

export const explain = (outcome: Outcome): ClientFault | undefined =>
  CLIENT_FAULTS.find(
    ({ clients, kinds, when }) =>
      kinds.includes(outcome.kind) &&
      (clients?.includes(outcome.service.client) ?? true) &&
      (when?.(outcome) ?? true),
  );
