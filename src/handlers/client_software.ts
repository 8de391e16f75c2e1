/* Where this broker treats clients differently, by the software that they announce. kafkajs announces none. */
import type { SequenceFit } from '../log/producers/producer_checks.ts';
import { OWN_SOFTWARE_NAME } from '../peers/peer_connection.ts';
import type { RequestContext } from './request_context.ts';

interface SoftwareTraits {
  /** It may reset its position if a follower says that an offset is out of range, as kafkajs does. Repairs need that answer. */
  readonly believesFollowers: boolean;
  /**
   * If it may send a batch to a new leader ahead of an earlier batch, the fits for which it is asked to retry (replica/admission.ts).
   * - librdkafka waits for the former leader's answer, but may go on before it has queued the refused batch again.
   * - @platformatic/kafka resends all partitions of a request, so only a batch that would fail anyway is refused.
   * - kafkajs assigns the records of a retry to partitions again, and can lose some. It is never asked.
   */
  readonly suspectFits: readonly SequenceFit[];
  /**
   * It may take the heartbeat interval as the timeout of ConsumerGroupHeartbeat, as librdkafka does. After a timeout, librdkafka
   * closes the connection and fails the commits on it.
   */
  readonly needsFullInterval: boolean;
  /** Its fetches go past batches without records. Mirrors use Odradek's own client, and need every batch. */
  readonly needsRecords: boolean;
  /** Its consumer survives a closed connection. kafka-python raises it from `poll`. */
  readonly toleratesDisconnect: boolean;
}

const ANY_MISFIT: readonly SequenceFit[] = ['gap', 'unknown'];
const LAST_PRODUCE_VERSION_OF_KAFKAJS = 7;

const USUAL_TRAITS: SoftwareTraits = {
  believesFollowers: true,
  suspectFits: [],
  needsFullInterval: true,
  needsRecords: true,
  toleratesDisconnect: true,
};

/** Each binding of librdkafka announces a name of its own, so these traits suit librdkafka. */
const OTHER_SOFTWARE: SoftwareTraits = { ...USUAL_TRAITS, suspectFits: ANY_MISFIT };

const PLATFORMATIC: SoftwareTraits = { ...USUAL_TRAITS, suspectFits: ['gap'], needsFullInterval: false };

const KNOWN_SOFTWARE: ReadonlyMap<string, SoftwareTraits> = new Map([
  [
    OWN_SOFTWARE_NAME,
    {
      ...USUAL_TRAITS,
      believesFollowers: false,
      suspectFits: ANY_MISFIT,
      needsFullInterval: false,
      needsRecords: false,
    },
  ],
  ['apache-kafka-java', { ...USUAL_TRAITS, suspectFits: ANY_MISFIT, needsFullInterval: false }],
  ['kafka-python', { ...USUAL_TRAITS, toleratesDisconnect: false }],
  ['kgo', { ...USUAL_TRAITS, needsFullInterval: false }],
  ['platformatic-kafka', PLATFORMATIC],
  ['sarama', USUAL_TRAITS],
  // No name was announced on the connection. @platformatic/kafka announces its name only on its first connection.
  ['unknown', { ...USUAL_TRAITS, needsFullInterval: false }],
]);

export const traitsOf = ({ client }: RequestContext): SoftwareTraits =>
  KNOWN_SOFTWARE.get(client.softwareName) ?? OTHER_SOFTWARE;

/** On a connection without a name, only the version of a Produce request tells @platformatic/kafka from kafkajs. */
export function traitsOfProducer(context: RequestContext): SoftwareTraits {
  const isNewer = context.apiVersion > LAST_PRODUCE_VERSION_OF_KAFKAJS;
  return isNewer && context.client.softwareName === 'unknown' ? PLATFORMATIC : traitsOf(context);
}

/** Closes the connection after the response, so that the client turns from an isolated broker to another broker. */
export function sendAway(context: RequestContext, reason: string): void {
  const { hasCoordinatorHere, isConsumer, seeksGroup } = context.client;
  const mayPoll = isConsumer === true || seeksGroup === true || hasCoordinatorHere !== undefined;
  if (!mayPoll || traitsOf(context).toleratesDisconnect) context.closeReason = reason;
}
