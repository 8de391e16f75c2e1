import type { FetchRequest, FetchResponse } from '../../messages/01_fetch.ts';
import { Errors } from '../../model/error_codes.ts';
import { groupBy } from '../../model/group_by.ts';
import { FetchSessionIds } from '../../peers/fetch_session_ids.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { FetchPosition, SourceAnswer } from './partition_copy.ts';

/** The partitions that a response leaves out are told so this often. Each record would else cost time for all of them. */
const REPEAT_MS = 250;

type SessionRequest = Pick<
  MessageInput<typeof FetchRequest>,
  'forgottenTopicsData' | 'sessionEpoch' | 'sessionId' | 'topics'
>;

interface Member {
  position: FetchPosition;
  readonly topicId: string;
  /** The source's last answer, without its records. It holds until the source sends another. */
  answer: SourceAnswer | undefined;
}

/** A mirror's fetch session at one broker of the source. */
export class SourceSession extends FetchSessionIds {
  /** By the name of the partition. */
  #members = new Map<string, Member>();
  #topicsById = new Map<string, string>();
  #repeatedMs = -Infinity;

  /** @param positions all that are to be fetched, in the order of their claim to room in the response */
  request(positions: readonly FetchPosition[]): SessionRequest {
    const isRecreated = ({ copy }: FetchPosition) =>
      (this.#members.get(copy.name)?.topicId ?? copy.entry.sourceTopicId) !== copy.entry.sourceTopicId;
    if (positions.some(isRecreated)) this.failed();
    if (!this.isOpen) [this.#members, this.#topicsById] = [new Map(), new Map()];
    const changed = positions.filter(position => this.#move(position));
    const asked =
      this.#members.size > positions.length ? new Set(positions.map(({ copy }) => copy.name)) : undefined;
    const forgotten = asked === undefined ? [] : [...this.#members].filter(([name]) => !asked.has(name));
    for (const [name] of forgotten) this.#members.delete(name);
    return {
      sessionId: this.sessionId,
      sessionEpoch: this.sessionEpoch,
      topics: Array.from(
        groupBy(changed, ({ copy }) => copy.topic),
        ([topic, ofTopic]) => ({
          topic,
          topicId: ofTopic[0]!.copy.entry.sourceTopicId,
          partitions: ofTopic.map(({ copy, fetchOffset, maxBytes, sourceEpoch }) => ({
            partition: copy.partition,
            currentLeaderEpoch: sourceEpoch,
            fetchOffset,
            partitionMaxBytes: maxBytes,
          })),
        }),
      ),
      forgottenTopicsData: Array.from(
        groupBy(
          forgotten.map(([, member]) => member),
          ({ position }) => position.copy.topic,
        ),
        ([topic, ofTopic]) => ({
          topic,
          topicId: ofTopic[0]!.topicId,
          partitions: ofTopic.map(({ position }) => position.copy.partition),
        }),
      ),
    };
  }

  /** @returns whether the source has to be told */
  #move(position: FetchPosition): boolean {
    const { copy, fetchOffset, maxBytes, sourceEpoch } = position;
    const member = this.#members.get(copy.name);
    if (member === undefined) {
      this.#members.set(copy.name, { position, topicId: copy.entry.sourceTopicId, answer: undefined });
      this.#topicsById.set(copy.entry.sourceTopicId, copy.topic);
      return true;
    }
    const known = member.position;
    member.position = position;
    return (
      known.fetchOffset !== fetchOffset || known.sourceEpoch !== sourceEpoch || known.maxBytes !== maxBytes
    );
  }

  /** Takes a response without an error. @returns its answers, and the last ones of the partitions that it leaves out */
  answersIn(
    { responses, sessionId, throttleTimeMs }: FetchResponse,
    nowMs: number,
  ): [FetchPosition, SourceAnswer][] {
    this.answered(sessionId);
    const answers = new Map<Member, SourceAnswer>();
    for (const { partitions, topic, topicId } of responses) {
      for (const answer of partitions) {
        const member = this.#members.get(
          `${topic || this.#topicsById.get(topicId)}-${answer.partitionIndex}`,
        );
        if (member === undefined) continue;
        const { errorCode, highWatermark, logStartOffset } = answer;
        member.answer =
          errorCode === Errors.NONE ? { errorCode, highWatermark, logStartOffset, records: null } : undefined;
        answers.set(member, answer);
      }
    }
    // A quota empties a response, whatever is new.
    if (throttleTimeMs === 0 && this.isOpen && nowMs >= this.#repeatedMs + REPEAT_MS) {
      this.#repeatedMs = nowMs;
      for (const member of this.#members.values()) {
        if (answers.has(member)) continue;
        if (member.answer === undefined) this.failed();
        else answers.set(member, member.answer);
      }
    }
    return Array.from(answers, ([{ position }, answer]) => [position, answer]);
  }
}
