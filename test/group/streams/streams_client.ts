import assert from 'node:assert/strict';
import type { InternalTopic } from '../../../src/group/streams/configured_topology.ts';
import type { Topology } from '../../../src/group/streams/topology.ts';
import type {
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from '../../../src/messages/88_streams_group_heartbeat.ts';
import { ERROR_NAMES } from '../../../src/model/error_codes.ts';
import { failed } from '../../../src/model/failure.ts';
import type { MessageInput } from '../../../src/protocol/schema.ts';
import { GROUP, type GroupWorld, REBALANCE_MS } from '../group_world.ts';

type Subtopology = Topology['subtopologies'][number];
type Response = MessageInput<typeof StreamsGroupHeartbeatResponse>;

export const topicInfo = (name: string, partitions = 0) => ({
  name,
  partitions,
  replicationFactor: 0,
  topicConfigs: [],
});

export function subtopology(subtopologyId: string, parts: Partial<Subtopology>): Subtopology {
  return {
    subtopologyId,
    sourceTopics: [],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
    ...parts,
  };
}

/** Counts words: the first part splits texts, the second one counts. */
export const WORD_COUNT: Topology = {
  epoch: 0,
  subtopologies: [
    subtopology('0', { sourceTopics: ['events'], repartitionSinkTopics: ['words'] }),
    subtopology('1', {
      repartitionSourceTopics: [topicInfo('words')],
      stateChangelogTopics: [topicInfo('counts')],
    }),
  ],
};

interface ClientOptions {
  readonly id: string;
  readonly group?: string;
  /** By default, each client is a process of its own. */
  readonly process?: string;
  readonly topology?: Topology;
  readonly instance?: string;
  readonly endpoint?: { readonly host: string; readonly port: number };
}

/** Tasks as `subtopology_partition`. */
type TaskNames = ReadonlySet<string>;

/** A thread of Kafka Streams: it gives up and takes tasks as the coordinator tells it. */
export class StreamsClient {
  readonly #world: GroupWorld;
  readonly #options: ClientOptions;
  epoch = 0;
  active: TaskNames = new Set();
  standby: TaskNames = new Set();
  /** Whether the next heartbeat tells which tasks the client has. */
  #tells = true;
  #endpointEpoch = -1;
  missing: readonly InternalTopic[] = [];

  constructor(world: GroupWorld, options: ClientOptions) {
    this.#world = world;
    this.#options = options;
  }

  get id(): string {
    return this.#options.id;
  }

  get process(): string {
    return this.#options.process ?? this.id;
  }

  /** The tasks as requests have them. */
  get tasks() {
    return { activeTasks: taskIds(this.active), standbyTasks: taskIds(this.standby), warmupTasks: [] };
  }

  /** @returns the response, or the name of the error */
  async send(change: Partial<StreamsGroupHeartbeatRequest> = {}): Promise<Response | string> {
    const { endpoint = null, id, instance = null, topology = WORD_COUNT } = this.#options;
    const isJoin = this.epoch === 0;
    const tells = isJoin || this.#tells;
    const request: StreamsGroupHeartbeatRequest = {
      groupId: this.#options.group ?? GROUP,
      memberId: id,
      memberEpoch: this.epoch,
      endpointInformationEpoch: this.#endpointEpoch,
      instanceId: instance,
      rackId: null,
      rebalanceTimeoutMs: isJoin ? REBALANCE_MS : -1,
      topology: isJoin ? topology : null,
      activeTasks: tells ? taskIds(this.active) : null,
      standbyTasks: tells ? taskIds(this.standby) : null,
      warmupTasks: tells ? [] : null,
      processId: isJoin ? this.process : null,
      userEndpoint: isJoin ? endpoint : null,
      clientTags: isJoin ? [] : null,
      taskOffsets: null,
      taskEndOffsets: null,
      shutdownApplication: false,
      ...change,
    };
    const client = { apiVersion: 0, clientId: 'client', clientHost: '/host' };
    const result = await this.#world.time.run(this.#world.coordinator.streamsHeartbeat(request, client));
    if (failed(result)) return ERROR_NAMES.get(result.code)!;
    this.missing = result.missingTopics;
    return result.response;
  }

  /** Does what a response tells. */
  follow(response: Response): void {
    this.epoch = response.memberEpoch;
    this.#endpointEpoch = response.endpointInformationEpoch;
    this.#tells = response.activeTasks !== null;
    if (!response.activeTasks || !response.standbyTasks) return;
    this.active = namesOf(response.activeTasks);
    this.standby = namesOf(response.standbyTasks);
  }

  /** Sends a heartbeat, and does what the response tells. */
  async beat(change: Partial<StreamsGroupHeartbeatRequest> = {}): Promise<Response> {
    const response = await this.send(change);
    if (typeof response === 'string') assert.fail(`${this.id} got ${response}`);
    this.follow(response);
    return response;
  }

  /** Begins again without tasks, as a client does that was thrown out. */
  forget(): void {
    this.epoch = 0;
    this.active = new Set();
    this.standby = new Set();
  }

  leave(): Promise<Response | string> {
    return this.send({
      memberEpoch: -1,
      topology: null,
      activeTasks: null,
      standbyTasks: null,
      warmupTasks: null,
    });
  }
}

export const statusesOf = ({ status }: Response) => (status ?? []).map(({ statusCode }) => statusCode);

interface TaskIds {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
}

const namesOf = (ids: readonly TaskIds[]): TaskNames =>
  new Set(ids.flatMap(({ partitions, subtopologyId }) => partitions.map(each => `${subtopologyId}_${each}`)));

function taskIds(names: TaskNames): { subtopologyId: string; partitions: number[] }[] {
  return Array.from(names, name => {
    const [subtopologyId, partition] = name.split('_');
    return { subtopologyId: subtopologyId!, partitions: [Number(partition)] };
  });
}

/** Creates the internal topics that a client waits for, as the broker does. */
export function createMissing(world: GroupWorld, { missing }: StreamsClient): void {
  for (const { name, partitions } of missing) {
    if (world.topics.has(name)) continue;
    world.topics.set(name, `T${String(world.topics.size).padStart(19, '0')}AA`);
    world.partitionCounts.set(name, partitions);
  }
  if (missing.length > 0) world.coordinator.topicsChanged();
}

/** Lets time pass and all clients send heartbeats until the group is calm. */
export async function settle(world: GroupWorld, ...clients: readonly StreamsClient[]): Promise<void> {
  for (let round = 0; round < 14; round++) {
    await world.time.advance(500);
    for (const client of clients) {
      await client.beat();
      createMissing(world, client);
    }
  }
}
