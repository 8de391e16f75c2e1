import type { ClusterClient } from '../../../client/cluster_client.ts';
import { ShareGroupHeartbeat } from '../../../messages/76_share_group_heartbeat.ts';
import {
  ShareFetch,
  type ShareFetchRequest,
  type ShareFetchResponse,
} from '../../../messages/78_share_fetch.ts';
import { Errors, isRetriable } from '../../../model/error_codes.ts';
import { failed } from '../../../model/failure.ts';
import { asNodeId, asPartitionIndex, type NodeId } from '../../../model/ids.ts';
import { Deadline } from '../../../model/tasks/deadline.ts';
import { randomUuid } from '../../../model/uuid.ts';
import { wait } from '../../../model/wait.ts';
import type { SeededRandom } from '../../seeded_random.ts';
import type { ClientMachine } from '../client_machine.ts';
import type { Occupant } from './group_seat.ts';
import { heartbeatError, isExpelled } from './heartbeat_error.ts';
import type { ShareLedger, Span } from './share_ledger.ts';

interface ShareReaderOptions {
  readonly name: string;
  readonly groupId: string;
  readonly topic: string;
  readonly machine: ClientMachine;
  readonly random: SeededRandom;
  readonly ledger: ShareLedger;
}

const ACCEPT = 1;
const RELEASE = 2;
const REJECT = 3;

/** A record that the member has to acknowledge. */
interface HeldRecord {
  readonly topicId: string;
  readonly partition: number;
  readonly offset: bigint;
}

interface Acknowledgement extends HeldRecord {
  readonly type: typeof ACCEPT | typeof RELEASE | typeof REJECT;
}

/** The member's session with one broker. */
interface Session {
  epoch: number;
  /** The partitions of the session, as {@link keyOf} writes them. */
  partitions: ReadonlySet<string>;
  acknowledgements: readonly Acknowledgement[];
}

const JOIN = 0;
const LEAVE = -1;
const FETCH_WAIT_MS = 300;
const TIMEOUT_MS = 4_000;
const RETRY_MS = 200;
const MAX_RECORDS = 20;
const SLOW_MS = 4_000;

/** A member of a share group, which accepts most records, and releases, rejects or forgets others. */
export class ShareReader implements Occupant {
  readonly #options: ShareReaderOptions;
  readonly #client: ClusterClient;
  readonly memberId: string;
  readonly #sessions = new Map<NodeId, Session>();
  readonly #reading: Promise<void>;
  #epoch = JOIN;
  #nextHeartbeatMs = 0;
  #assigned: readonly { readonly topicId: string; readonly partitions: readonly number[] }[] = [];
  #isEnding = false;
  /** Whether the last heartbeat has had no response, or an error. */
  #isUnanswered = false;
  isRefused = false;

  constructor(options: ShareReaderOptions) {
    this.#options = options;
    this.#client = options.machine.connect(options.name);
    this.#client.watchTopic(options.topic);
    this.memberId = randomUuid(options.random);
    this.#reading = this.#read();
  }

  get partitionCount(): number {
    return this.#assigned.reduce((sum, { partitions }) => sum + partitions.length, 0);
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    await this.#reading;
    await this.#heartbeat(LEAVE);
    this.#client.close();
  }

  async crash(): Promise<void> {
    this.#isEnding = true;
    this.#client.close();
    await this.#reading;
  }

  async #read(): Promise<void> {
    const { clock } = this.#options.machine;
    while (!this.#isEnding) {
      if (clock.monotonicMs() >= this.#nextHeartbeatMs) await this.#heartbeat(this.#epoch);
      const leaders = this.#partitionsByLeader();
      const ledCount = [...leaders.values()].reduce((sum, { size }) => sum + size, 0);
      // No fetch would tell of the next leader of a partition that has none.
      if (ledCount < this.partitionCount) await this.#backOff();
      else if (leaders.size === 0) await wait(clock, RETRY_MS);
      for (const [node, partitions] of leaders) if (!this.#isEnding) await this.#fetch(node, partitions);
    }
  }

  async #heartbeat(memberEpoch: number): Promise<void> {
    const { groupId, machine, topic } = this.#options;
    const response = await this.#client.request(
      { coordinatorOf: { type: 'group', key: groupId } },
      ShareGroupHeartbeat,
      () => {
        // The subscription makes the group tell the assignment again, which a lost response may have had.
        const subscribedTopicNames = memberEpoch === JOIN || this.#isUnanswered ? [topic] : null;
        this.#isUnanswered = true;
        return { groupId, memberId: this.memberId, memberEpoch, subscribedTopicNames };
      },
      { timeoutMs: TIMEOUT_MS, errorOf: heartbeatError },
    );
    if (failed(response)) {
      if (isExpelled(response)) {
        this.#epoch = JOIN;
        this.#assigned = [];
      } else this.isRefused = !isRetriable(response.code);
      return;
    }
    const { assignment, heartbeatIntervalMs } = response;
    this.#isUnanswered = false;
    this.#epoch = response.memberEpoch;
    this.#nextHeartbeatMs = machine.clock.monotonicMs() + heartbeatIntervalMs;
    if (assignment !== null) this.#assigned = assignment.topicPartitions;
  }

  #partitionsByLeader(): ReadonlyMap<NodeId, ReadonlySet<string>> {
    const byLeader = new Map<NodeId, Set<string>>();
    for (const { partitions, topicId } of this.#assigned) {
      for (const partition of partitions) {
        const place = { topic: this.#options.topic, partition: asPartitionIndex(partition) };
        const leader = this.#client.metadata.partition(place)?.leader ?? asNodeId(-1);
        if (leader < 0) continue;
        const ofLeader = byLeader.get(leader) ?? new Set();
        byLeader.set(leader, ofLeader.add(keyOf(topicId, partition)));
      }
    }
    return byLeader;
  }

  async #fetch(node: NodeId, partitions: ReadonlySet<string>): Promise<void> {
    const { clock } = this.#options.machine;
    const session = this.#sessions.get(node) ?? { epoch: 0, partitions: new Set(), acknowledgements: [] };
    this.#sessions.set(node, session);
    const request = this.#request(session, partitions);
    const endpoint = await this.#client.locate({ node }, new Deadline(clock, TIMEOUT_MS));
    const { ledger, name, random } = this.#options;
    for (const each of session.acknowledgements) {
      if (each.type !== RELEASE) ledger.deciding(name, placeOf(each));
    }
    const sentMs = clock.monotonicMs();
    const response = failed(endpoint)
      ? endpoint
      : await this.#client.requestOnce(endpoint, ShareFetch, request, TIMEOUT_MS);
    const span = { sentMs, answeredMs: clock.monotonicMs() };
    const { acknowledgements } = session;
    session.acknowledgements = [];
    if (failed(response) || response.errorCode !== Errors.NONE) {
      // An error means that nothing has counted. Without an answer nobody knows.
      if (failed(response)) for (const each of acknowledgements) ledger.unanswered(placeOf(each));
      this.#sessions.delete(node);
      await this.#backOff();
      return;
    }
    session.epoch++;
    session.partitions = partitions;
    this.#settle(acknowledgements, response, span);
    session.acknowledgements = this.#process(response, span);
    const hasMoved = response.responses.some(each =>
      each.partitions.some(({ errorCode }) => errorCode !== 0),
    );
    if (hasMoved) await this.#backOff();
    // Longer than a member has for its records.
    else if (random.chance(0.02)) await wait(clock, SLOW_MS);
  }

  async #backOff(): Promise<void> {
    if (this.#isEnding) return;
    await wait(this.#options.machine.clock, RETRY_MS);
    await this.#client.refreshMetadata(TIMEOUT_MS);
  }

  #request(session: Session, partitions: ReadonlySet<string>): ShareFetchRequest {
    const topics = new Map<string, Map<number, Acknowledgement[]>>();
    const partitionsOf = (topicId: string) => {
      const known = topics.get(topicId) ?? new Map<number, Acknowledgement[]>();
      topics.set(topicId, known);
      return known;
    };
    for (const key of partitions) {
      if (session.partitions.has(key)) continue;
      const { partition, topicId } = partsOf(key);
      partitionsOf(topicId).set(partition, []);
    }
    for (const each of session.acknowledgements) {
      const ofTopic = partitionsOf(each.topicId);
      ofTopic.set(each.partition, [...(ofTopic.get(each.partition) ?? []), each]);
    }
    const forgotten = [...session.partitions].filter(key => !partitions.has(key)).map(partsOf);
    return {
      groupId: this.#options.groupId,
      memberId: this.memberId,
      shareSessionEpoch: session.epoch,
      maxWaitMs: FETCH_WAIT_MS,
      minBytes: 1,
      maxBytes: 1_000_000,
      maxRecords: MAX_RECORDS,
      batchSize: MAX_RECORDS,
      shareAcquireMode: 0,
      isRenewAck: false,
      topics: Array.from(topics, ([topicId, ofTopic]) => ({
        topicId,
        partitions: Array.from(ofTopic, ([partitionIndex, acknowledgements]) => ({
          partitionIndex,
          partitionMaxBytes: 0,
          acknowledgementBatches: acknowledgements.map(({ offset, type }) => ({
            firstOffset: offset,
            lastOffset: offset,
            acknowledgeTypes: [type],
          })),
        })),
      })),
      forgottenTopicsData: forgotten.map(({ partition, topicId }) => ({ topicId, partitions: [partition] })),
    };
  }

  #settle(acknowledgements: readonly Acknowledgement[], { responses }: ShareFetchResponse, span: Span): void {
    const errors = new Map(
      responses.flatMap(({ partitions, topicId }) =>
        partitions.map(each => [keyOf(topicId, each.partitionIndex), each.acknowledgeErrorCode] as const),
      ),
    );
    for (const each of acknowledgements) {
      const error = errors.get(keyOf(each.topicId, each.partition)) ?? Errors.NONE;
      const { ledger, name } = this.#options;
      if (error === Errors.NONE) ledger.acknowledged(name, placeOf(each), each.type !== RELEASE, span);
      else if (error !== Errors.INVALID_RECORD_STATE) ledger.unanswered(placeOf(each));
    }
  }

  /** Notes the records of an answer. @returns what to say of them */
  #process({ responses }: ShareFetchResponse, span: Span): Acknowledgement[] {
    const { ledger, name, random } = this.#options;
    const acknowledgements: Acknowledgement[] = [];
    for (const { partitions, topicId } of responses) {
      for (const { acquiredRecords, partitionIndex: partition } of partitions) {
        for (const { deliveryCount, firstOffset, lastOffset } of acquiredRecords) {
          for (let offset = firstOffset; offset <= lastOffset; offset++) {
            const record = { topicId, partition, offset };
            ledger.acquired(name, placeOf(record), deliveryCount, span);
            const luck = random.fraction();
            // A forgotten record comes again when the member's time for it is over.
            if (luck < 0.02) continue;
            const type = luck < 0.1 ? RELEASE : luck < 0.13 ? REJECT : ACCEPT;
            acknowledgements.push({ ...record, type });
          }
        }
      }
    }
    return acknowledgements;
  }
}

const keyOf = (topicId: string, partition: number) => `${topicId} ${partition}`;

function partsOf(key: string) {
  const [topicId, partition] = key.split(' ');
  return { topicId: topicId!, partition: Number(partition) };
}

/** As {@link ShareLedger} names a record. */
const placeOf = ({ offset, partition }: HeldRecord) => `${partition} at ${offset}`;
