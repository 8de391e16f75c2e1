import { FindCoordinator } from '../../src/messages/10_find_coordinator.ts';
import { DescribeGroups } from '../../src/messages/15_describe_groups.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import type { Api, MessageInput, MessageOf } from '../../src/protocol/schema.ts';
import { type StoredRecord, storedGroupRecords } from './stored_group_records.ts';

/*
 * A transcript has requests about groups, the responses of a node, and the records that the node stored.
 * keep_transcript.ts takes them from Apache Kafka 4.3.1, and tests compare this node's with them.
 */

/** Sends a request through the named connection. */
export type Say = <A extends Api>(
  connection: string,
  api: A,
  version: number,
  request: MessageInput<A['request']>,
) => Promise<MessageOf<A['response']>>;

/** The ids of the cluster's topics, by name. */
type TopicIds = ReadonlyMap<string, string>;

export interface TranscriptKind {
  /** The settings of both nodes that are not defaults. */
  readonly settings: readonly string[];
  readonly tell: (transcript: Transcript) => Promise<void>;
  /** Removes from a record what may differ from Kafka's; undefined if Kafka has no such record. */
  readonly compared?: (record: StoredRecord) => StoredRecord | undefined;
}

interface TranscriptLine {
  readonly what: string;
  response: unknown;
}

export class Transcript {
  readonly lines: TranscriptLine[] = [];
  readonly say: Say;
  /** The names of generated ids that the transcript shows in their place. */
  readonly names = new Map<string, string>();
  readonly #topicIds: TopicIds;

  constructor(say: Say, topicIds: TopicIds) {
    this.say = say;
    this.#topicIds = topicIds;
  }

  topicId(name: string): string {
    return this.#topicIds.get(name)!;
  }

  /** Sends a request, and notes the response. */
  async tell<A extends Api>(
    what: string,
    api: A,
    version: number,
    request: MessageInput<A['request']>,
    connection = 'one',
  ): Promise<MessageOf<A['response']>> {
    const line: TranscriptLine = { what: `${api.name} ${version}: ${what}`, response: undefined };
    this.lines.push(line);
    const response = await this.say(connection, api, version, request);
    line.response = response;
    return response;
  }
}

/** Creates the topics `events`, `others` and `quiet` with three partitions each, and waits for the coordinator. */
async function prepareTopics(say: Say): Promise<TopicIds> {
  const create = (name: string) => ({
    name,
    numPartitions: 3,
    replicationFactor: 1,
    assignments: [],
    configs: [],
  });
  const { topics } = await say('one', CreateTopics, 7, {
    topics: ['events', 'others', 'quiet'].map(create),
    timeoutMs: 10_000,
  });
  for (;;) {
    const { errorCode } = await say('one', FindCoordinator, 3, {
      key: 'simple',
      keyType: 0,
      coordinatorKeys: [],
    });
    const { groups } = await say('one', DescribeGroups, 5, {
      groups: ['simple'],
      includeAuthorizedOperations: false,
    });
    if (errorCode === 0 && groups[0]!.errorCode === 0) {
      return new Map(topics.map(({ name, topicId }) => [name, topicId]));
    }
  }
}

/** Sends all requests. @returns the responses and the stored records, with generated values masked */
export async function takeTranscript(
  say: Say,
  { compared = record => record, tell }: TranscriptKind,
): Promise<{ lines: unknown; records: unknown }> {
  const topicIds = await prepareTopics(say);
  const transcript = new Transcript(say, topicIds);
  await tell(transcript);
  const mask = new Mask(topicIds, transcript.names);
  const lines = mask.apply(transcript.lines);
  const records = (await storedGroupRecords(say)).map(compared).filter(record => record !== undefined);
  return { lines, records: mask.apply(records) };
}

const TIMES = new Set([
  'commitTimestamp',
  'expireTimestamp',
  'currentStateTimestamp',
  'assignmentTimestamp',
  'timestamp',
]);
/** Fields whose values may differ from Kafka's. */
const OWN = new Set(['errorMessage', 'heartbeatIntervalMs', 'metadataHash', 'statusDetail']);
/** Kafka 4.4 added them. */
const NEWER = new Set(['assignmentEpochs', 'acceptableRecoveryLagLegacy', 'taskOffsetIntervalMs']);
/** Ids that a node generates for members of the new protocols. */
const GENERATED_UUID = /^((?=.*[A-Z])[\w-]{22}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})$/;
const GENERATED = /([\w.]+)-[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g;

/** Converts values to JSON, and replaces those that differ from run to run by fixed names. */
class Mask {
  readonly #names: Map<string, string>;
  readonly #topics: ReadonlyMap<string, string>;

  constructor(topicIds: TopicIds, names: ReadonlyMap<string, string>) {
    this.#names = new Map(names);
    this.#topics = new Map(Array.from(topicIds, ([name, id]) => [id, name]));
  }

  apply(value: unknown, name = ''): unknown {
    if (OWN.has(name) && value !== null && value !== 0) return 'its own';
    if (typeof value === 'bigint' && value > 0n && TIMES.has(name)) return 'a time';
    if (typeof value === 'bigint') return `${value}n`;
    if (typeof value === 'string') return this.#text(value, name);
    if (Buffer.isBuffer(value)) return { hex: value.toString('hex') };
    if (Array.isArray(value)) return inOrder(value.map(each => this.apply(each, name)));
    if (typeof value !== 'object' || value === null) return value;
    const fields = Object.entries(value).filter(([key]) => !NEWER.has(key));
    return Object.fromEntries(fields.map(([key, each]) => [key, this.apply(each, key)]));
  }

  #text(text: string, name: string): string {
    const topic = this.#topics.get(text);
    if (topic !== undefined) return `the id of ${topic}`;
    if (name === 'memberId' && GENERATED_UUID.test(text)) return 'a generated id';
    if (name === 'clientHost') return text.replace(/^\/.+/, '/address');
    const named = this.#names.get(text);
    if (named !== undefined) return named;
    return text.replace(GENERATED, (id, prefix: string) => {
      const known = this.#names.get(id) ?? `${prefix}-${this.#names.size + 1}`;
      this.#names.set(id, known);
      return known;
    });
  }
}

/** Sorts arrays, since Kafka returns some in the order of its hash tables. */
function inOrder(values: unknown[]): unknown[] {
  const keyOf = (value: unknown) => {
    if (typeof value !== 'object') return String(value);
    const fields = (value ?? {}) as Record<string, unknown>;
    const { partitionIndex, memberId, groupId, name, topicName, topicId, subtopologyId } = fields;
    const key = partitionIndex ?? memberId ?? groupId ?? name ?? topicName ?? topicId ?? subtopologyId;
    return String(key ?? '');
  };
  return values.toSorted((left, right) => keyOf(left).localeCompare(keyOf(right)));
}
