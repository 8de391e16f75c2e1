import type { ClusterClient } from '../../../client/cluster_client.ts';
import type { Topology } from '../../../group/streams/topology.ts';
import {
  StreamsGroupHeartbeat,
  type StreamsGroupHeartbeatRequest,
} from '../../../messages/88_streams_group_heartbeat.ts';
import { isRetriable } from '../../../model/error_codes.ts';
import { failed } from '../../../model/failure.ts';
import { randomUuid } from '../../../model/uuid.ts';
import { wait } from '../../../model/wait.ts';
import type { SeededRandom } from '../../seeded_random.ts';
import type { ClientMachine } from '../client_machine.ts';
import type { Occupant } from './group_seat.ts';
import type { GroupWitness } from './group_witness.ts';
import { heartbeatError, isExpelled } from './heartbeat_error.ts';

interface StreamsThreadOptions {
  readonly name: string;
  readonly groupId: string;
  readonly processId: string;
  readonly topology: Topology;
  readonly machine: ClientMachine;
  readonly random: SeededRandom;
  /** Sees the active tasks of all members. */
  readonly witness: GroupWitness;
  /** Sees all tasks of the members of this process, which share a state directory. */
  readonly processWitness: GroupWitness;
}

type Tasks = readonly { readonly subtopologyId: string; readonly partitions: readonly number[] }[];

const JOIN = 0;
const LEAVE = -1;
const TIMEOUT_MS = 4_000;
const REBALANCE_TIMEOUT_MS = 10_000;
const LOOK_MS = 100;

/** A thread of a Kafka Streams application: it takes and gives up tasks as its group tells it, and processes nothing. */
export class StreamsThread implements Occupant {
  readonly #options: StreamsThreadOptions;
  readonly #client: ClusterClient;
  readonly memberId: string;
  readonly #running: Promise<void>;
  #epoch = JOIN;
  #active: Tasks = [];
  #standby: Tasks = [];
  /** Whether the next heartbeat has to tell the tasks, because they have changed. */
  #hasNews = true;
  #isEnding = false;
  isRefused = false;

  constructor(options: StreamsThreadOptions) {
    this.#options = options;
    this.#client = options.machine.connect(options.name);
    this.memberId = randomUuid(options.random);
    this.#running = this.#run();
  }

  /** Number of active tasks. */
  get partitionCount(): number {
    return this.#active.reduce((sum, { partitions }) => sum + partitions.length, 0);
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    await this.#running;
    await this.#heartbeat(LEAVE);
    this.#client.close();
  }

  async crash(): Promise<void> {
    this.#isEnding = true;
    this.#client.close();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { clock } = this.#options.machine;
    while (!this.#isEnding) {
      const nextMs = clock.monotonicMs() + (await this.#heartbeat(this.#epoch));
      // Changes are told at once, as Java's client does.
      while (!this.#isEnding && !this.#hasNews && clock.monotonicMs() < nextMs) await wait(clock, LOOK_MS);
      if (this.#hasNews) await wait(clock, LOOK_MS);
    }
  }

  /** @returns the time until the next heartbeat */
  async #heartbeat(memberEpoch: number): Promise<number> {
    const { clock } = this.#options.machine;
    let request!: StreamsGroupHeartbeatRequest;
    let sentMs = 0;
    const send = () => {
      request = this.#request(memberEpoch);
      // A response that is lost may have told other tasks: the next attempt shows which ones this thread has.
      this.#hasNews = true;
      sentMs = clock.monotonicMs();
      for (const [witness, seen] of this.#seen(request)) witness.sending(seen);
      return request;
    };
    const target = { coordinatorOf: { type: 'group', key: this.#options.groupId } } as const;
    const response = await this.#client.request(target, StreamsGroupHeartbeat, send, {
      timeoutMs: TIMEOUT_MS,
      errorOf: heartbeatError,
    });
    if (memberEpoch === LEAVE) return LOOK_MS;
    if (failed(response)) {
      this.#hasNews = true;
      if (isExpelled(response)) {
        this.#epoch = JOIN;
        this.#change([], []);
      } else this.isRefused = !isRetriable(response.code);
      return LOOK_MS;
    }
    const { activeTasks, heartbeatIntervalMs, standbyTasks } = response;
    const times = { sentMs, answeredMs: clock.monotonicMs() };
    const told = { memberEpoch: response.memberEpoch };
    const [[witness, asActive], [processWitness, asAny]] = this.#seen(request);
    const active = activeTasks && { topicPartitions: named(activeTasks) };
    witness.heartbeat(asActive, { ...told, assignment: active }, times);
    const all = activeTasks && { topicPartitions: [...named(activeTasks), ...named(standbyTasks ?? [])] };
    processWitness.heartbeat(asAny, { ...told, assignment: all }, times);
    this.#epoch = response.memberEpoch;
    this.#hasNews = false;
    if (activeTasks !== null) this.#change(activeTasks, standbyTasks ?? []);
    return heartbeatIntervalMs;
  }

  #change(active: Tasks, standby: Tasks): void {
    this.#active = active;
    this.#standby = standby;
    this.#hasNews = true;
  }

  #request(memberEpoch: number): StreamsGroupHeartbeatRequest {
    const { groupId, processId, topology } = this.#options;
    const isJoin = memberEpoch === JOIN;
    const tells = isJoin || this.#hasNews;
    return {
      groupId,
      memberId: this.memberId,
      memberEpoch,
      endpointInformationEpoch: -1,
      instanceId: null,
      rackId: null,
      rebalanceTimeoutMs: isJoin ? REBALANCE_TIMEOUT_MS : -1,
      topology: isJoin ? topology : null,
      activeTasks: tells ? copied(this.#active) : null,
      standbyTasks: tells ? copied(this.#standby) : null,
      warmupTasks: tells ? [] : null,
      processId: isJoin ? processId : null,
      userEndpoint: null,
      clientTags: isJoin ? [] : null,
      taskOffsets: null,
      taskEndOffsets: null,
      shutdownApplication: false,
    };
  }

  /** The heartbeat as each witness sees it: tasks stand for partitions. */
  #seen({ activeTasks, instanceId, memberEpoch, memberId, standbyTasks }: StreamsGroupHeartbeatRequest) {
    const member = { instanceId, memberEpoch, memberId };
    const { processWitness, witness } = this.#options;
    const active = activeTasks && named(activeTasks);
    const all = active && [...active, ...named(standbyTasks ?? [])];
    return [
      [witness, { ...member, topicPartitions: active }],
      [processWitness, { ...member, topicPartitions: all }],
    ] as const;
  }
}

const named = (tasks: Tasks) =>
  tasks.map(({ partitions, subtopologyId }) => ({ topicId: subtopologyId, partitions: [...partitions] }));

const copied = (tasks: Tasks) =>
  tasks.map(({ partitions, subtopologyId }) => ({ subtopologyId, partitions: [...partitions] }));
