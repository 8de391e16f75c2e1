import assert from 'node:assert/strict';
import type { ControllerContext } from '../../src/controller/controller_context.ts';
import { registerBroker } from '../../src/controller/nodes/broker_registrations.ts';
import {
  fenceBrokers,
  handOver,
  partitionsToHandOver,
  registrationChange,
} from '../../src/controller/nodes/broker_transitions.ts';
import { alterPartition } from '../../src/controller/partitions/alter_partition.ts';
import { DamagedReplicas } from '../../src/controller/partitions/damaged_replicas.ts';
import { PartitionChanger } from '../../src/controller/partitions/partition_changer.ts';
import {
  type AlterPartitionRequest,
  AlterPartitionRequest as AlterPartitionRequestMessage,
  AlterPartitionResponse,
} from '../../src/messages/56_alter_partition.ts';
import { BrokerRegistrationRequest } from '../../src/messages/62_broker_registration.ts';
import { FEATURES } from '../../src/metadata/features.ts';
import type { BrokerRegistration } from '../../src/metadata/image/broker_registration.ts';
import { MetadataDelta } from '../../src/metadata/image/metadata_delta.ts';
import { MetadataImage } from '../../src/metadata/image/metadata_image.ts';
import type { PartitionRegistration } from '../../src/metadata/image/partition_registration.ts';
import { type MetadataRecord, metadataRecord } from '../../src/metadata/metadata_record.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure, failed } from '../../src/model/failure.ts';
import {
  asBrokerEpoch,
  asNodeId,
  asOffset,
  asPartitionIndex,
  asUuid,
  type BrokerEpoch,
  NO_NODE,
  type NodeId,
  type Uuid,
} from '../../src/model/ids.ts';
import { wait } from '../../src/model/wait.ts';
import { decode, encodeToBuffer } from '../../src/protocol/codec.ts';
import type { Message, MessageInput, MessageOf } from '../../src/protocol/schema.ts';
import { parseVersions } from '../../src/protocol/versions.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';
import { loadConfiguration } from '../../src/settings/configuration.ts';
import { DynamicSettings } from '../../src/settings/dynamic_settings.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedNetwork } from '../../src/simulation/simulated_network.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { BareBroker } from './bare_broker.ts';

export const TOPIC = 'events';
const TOPIC_ID = asUuid(Buffer.alloc(16, 'the topic of tests').toString('base64url'));
export const directoryOf = (broker: number): string =>
  Buffer.alloc(16, `directory ${broker}`).toString('base64url');
/** The latency between a broker and the controller, one way. */
const CONTROLLER_LATENCY_MS = 0.5;
const SESSION_MS = 300;
const LOST_ANSWER_MS = 100;

/** A request as the decoder returns it. */
function decoded<M extends Message>(message: M, input: MessageInput<M>): MessageOf<M> {
  const version = parseVersions(message.versions).highest;
  const result = decode(message, version, encodeToBuffer(message, version, input));
  assert.ok(!(result instanceof Failure), String(result));
  return result;
}

export interface BareReplicasOptions {
  readonly seed?: number;
  readonly brokers?: number;
  readonly partitions?: number;
  /** Settings of every broker. */
  readonly settings?: readonly string[];
  /** Settings of the topic. */
  readonly topic?: Readonly<Record<string, string>>;
  readonly racks?: Readonly<Record<number, string>>;
  readonly syncMs?: number;
  readonly parallelSyncs?: number;
}

/**
 * Brokers that have only their logs and replicas, and replicate one topic, each on its own machine. Only what a test does
 * goes wrong. There is no quorum: the controller's code decides on an image in this class, and its changes reach the
 * brokers a little later. A broker whose process has ended is fenced.
 */
export class BareReplicas {
  readonly time = new SimulatedTime();
  readonly random: SeededRandom;
  readonly network: SimulatedNetwork;
  readonly image = new MetadataImage();
  readonly options: BareReplicasOptions;
  readonly node: DynamicSettings;
  /** All metadata records, in order. */
  readonly records: MetadataRecord[] = [];
  readonly machines = new Map<NodeId, BareBroker>();
  /** Whether the controller's answers to AlterPartition are lost. Its decisions take effect all the same. */
  losesAnswers = false;
  readonly #lastHeardMs = new Map<NodeId, number>();

  constructor(options: BareReplicasOptions = {}) {
    this.options = options;
    this.random = new SeededRandom(options.seed ?? 1);
    this.network = new SimulatedNetwork({ time: this.time, random: this.random.fork() });
    this.node = new DynamicSettings(this.configuration(0));
    for (const { name, highest } of FEATURES) {
      if (name === 'kraft.version') continue;
      this.commit([metadataRecord('FeatureLevelRecord', 0, { name, featureLevel: highest })]);
    }
    for (let id = 1; id <= (options.brokers ?? 3); id++) {
      const nodeId = asNodeId(id);
      this.machines.set(nodeId, new BareBroker(this, nodeId));
    }
  }

  configuration(nodeId: number) {
    const configuration = loadConfiguration({
      overrides: [`node.id=${nodeId}`, 'log.dirs=/data', ...(this.options.settings ?? [])],
      hostname: 'test',
    });
    assert.ok('settings' in configuration, JSON.stringify(configuration));
    return configuration;
  }

  get ids(): NodeId[] {
    return [...this.machines.keys()];
  }

  machine(id: number): BareBroker {
    return this.machines.get(asNodeId(id))!;
  }

  /** Starts the brokers, and creates the topic with a replica of each partition on every broker. */
  async start(): Promise<this> {
    for (const machine of this.machines.values()) await this.time.run(machine.start());
    this.#checkSessions();
    await this.time.advance(50);
    const records: MetadataRecord[] = [metadataRecord('TopicRecord', 0, { name: TOPIC, topicId: TOPIC_ID })];
    for (const [name, value] of Object.entries(this.options.topic ?? {})) {
      const resource = { resourceType: ConfigResourceType.TOPIC, resourceName: TOPIC };
      records.push(metadataRecord('ConfigRecord', 0, { ...resource, name, value }));
    }
    const { ids } = this;
    for (let index = 0; index < (this.options.partitions ?? 1); index++) {
      const replicas = ids.map((_, at) => ids[(at + index) % ids.length]!);
      records.push(this.#partitionRecord(index, replicas));
    }
    this.commit(records);
    await this.until(() => this.ids.every(id => this.machine(id).hasOpened), 'all logs are open');
    return this;
  }

  #partitionRecord(index: number, replicas: readonly NodeId[]): MetadataRecord {
    return metadataRecord('PartitionRecord', 2, {
      cleanSinceEpoch: -1,
      isForked: false,
      isEmptied: false,
      lostEnd: 0n,
      moveReason: '',
      partitionId: index,
      topicId: TOPIC_ID,
      replicas: [...replicas],
      isr: [...replicas],
      removingReplicas: [],
      addingReplicas: [],
      leader: replicas[0]!,
      leaderRecoveryState: 0,
      leaderEpoch: 0,
      partitionEpoch: 0,
      directories: replicas.map(directoryOf),
      eligibleLeaderReplicas: null,
      lastKnownElr: null,
    });
  }

  /** Applies the records, and wakes the brokers. */
  commit(records: readonly MetadataRecord[]): void {
    if (records.length === 0) return;
    for (const record of records) {
      this.image.replay(record, asOffset(BigInt(this.records.length)));
      this.records.push(record);
    }
    this.image.lastOffset = asOffset(BigInt(this.records.length - 1));
    for (const machine of this.machines.values()) machine.wake();
  }

  get #context(): ControllerContext {
    const { node, image } = this;
    return {
      nodeId: asNodeId(99),
      clusterId: 'cluster',
      node,
      settings: node.current,
      random: this.random,
      liveness: { isAlive: () => false, isSilent: () => false, begin: () => {}, end: () => {} },
      image,
      metadataVersion: image.metadataVersion!,
      nextOffset: asOffset(BigInt(this.records.length)),
      ownIncarnationId: undefined,
      voterIds: [],
      kraftVersion: 1,
      damaged: new DamagedReplicas(),
    } as unknown as ControllerContext;
  }

  /** Registers a process of the broker. */
  register(id: NodeId, run: number, previousBrokerEpoch: BrokerEpoch): BrokerEpoch {
    const request = decoded(BrokerRegistrationRequest, {
      brokerId: id,
      clusterId: 'cluster',
      incarnationId: incarnationOf(id, run),
      listeners: [{ name: 'PLAINTEXT', host: `host${id}`, port: 9092, securityProtocol: 0 }],
      features: FEATURES.map(({ name, lowest, highest }) => ({
        name,
        minSupportedVersion: lowest,
        maxSupportedVersion: highest,
      })),
      rack: this.options.racks?.[id] ?? null,
      logDirs: [directoryOf(id)],
      previousBrokerEpoch,
    });
    const decision = registerBroker(this.#context, request, 4);
    assert.ok(!failed(decision), String(decision));
    this.commit(decision.records);
    this.#lastHeardMs.set(id, this.time.nowMs);
    return asBrokerEpoch(decision.response.brokerEpoch as bigint);
  }

  /** Fences brokers that the controller does not hear from, and unfences the others, periodically. */
  #checkSessions(): void {
    const { nowMs } = this.time;
    for (const [id, machine] of this.machines) {
      const broker = this.image.cluster.brokers.get(id);
      if (broker === undefined) continue;
      const isHeard = machine.isUp && broker.epoch === machine.brokerEpoch;
      if (isHeard) this.#lastHeardMs.set(id, nowMs);
      const isGone = nowMs - this.#lastHeardMs.get(id)! > SESSION_MS;
      if (isGone && !broker.fenced) this.commit(fenceBrokers(this.#context, new Set([id])));
      if (isHeard && broker.fenced && machine.hasRead(broker.registeredAt)) this.#unfence(broker);
    }
    this.time.schedule(20, () => this.#checkSessions());
  }

  #unfence(broker: BrokerRegistration): void {
    this.commit([registrationChange(broker, { fenced: -1 })]);
    const departures = { gone: new Set<NodeId>(), isOneBack: true };
    this.commit(handOver(this.#context, departures, partitionsToHandOver(this.image, departures).urgent));
  }

  /** Answers AlterPartition of a broker. */
  async alterPartition(
    id: NodeId,
    input: MessageInput<typeof AlterPartitionRequestMessage>,
  ): Promise<MessageOf<typeof AlterPartitionResponse> | Failure> {
    const { clock } = this.machine(id);
    await wait(clock, CONTROLLER_LATENCY_MS);
    const request: AlterPartitionRequest = decoded(AlterPartitionRequestMessage, input);
    const decision = alterPartition(this.#context, request);
    if (!failed(decision)) this.commit(decision.records);
    if (this.losesAnswers) {
      await wait(clock, LOST_ANSWER_MS);
      return new Failure(Errors.REQUEST_TIMED_OUT, 'the controller did not answer');
    }
    await wait(clock, CONTROLLER_LATENCY_MS);
    if (failed(decision)) return decided(decision);
    return decoded(AlterPartitionResponse, decision.response);
  }

  partition(index = 0): PartitionRegistration {
    return this.image.topics.byName(TOPIC)!.partitions[index]!;
  }

  /** The leader according to the controller. */
  leader(index = 0): BareBroker {
    const { leader } = this.partition(index);
    assert.notEqual(leader, NO_NODE, 'there is a leader');
    return this.machine(leader);
  }

  /** Makes another replica the leader, like a preferred election. */
  elect(leader: number, index = 0): void {
    const { partition, topic } = this.#place(index);
    const rotated = [asNodeId(leader), ...partition.replicas.filter(id => id !== leader)];
    const changer = new PartitionChanger(this.#context);
    const record = changer.change(
      { topic, index: asPartitionIndex(index), partition },
      { replicas: rotated },
      'preferred',
    );
    assert.ok(record !== undefined, 'something changes');
    this.commit([record]);
    assert.equal(this.partition(index).leader, leader);
  }

  /** Changes the replicas of the partition, like a reassignment. */
  reassign(replicas: readonly number[], index = 0): void {
    const { partition, topic } = this.#place(index);
    const wanted = replicas.map(asNodeId);
    const adding = wanted.filter(id => !partition.replicas.includes(id));
    const removing = partition.replicas.filter(id => !wanted.includes(id));
    const record = new PartitionChanger(this.#context).change(
      { topic, index: asPartitionIndex(index), partition },
      { replicas: [...wanted, ...removing], addingReplicas: adding, removingReplicas: removing },
    );
    assert.ok(record !== undefined, 'something changes');
    this.commit([record]);
  }

  #place(index: number) {
    const topic = this.image.topics.byName(TOPIC)!;
    return { topic, partition: topic.partitions[index]! };
  }

  /** Changes a setting of the topic. */
  configure(name: string, value: string): void {
    const resource = { resourceType: ConfigResourceType.TOPIC, resourceName: TOPIC };
    this.commit([metadataRecord('ConfigRecord', 0, { ...resource, name, value })]);
  }

  async until(condition: () => boolean, what: string, limitMs = 60_000): Promise<void> {
    await this.time.runUntil(condition, { limitMs }).catch(error => {
      throw new Error(`${what}: ${(error as Error).message}\n${this.describe()}`);
    });
  }

  /** The state of the partitions at the controller and at the brokers, for error messages. */
  describe(): string {
    const lines: string[] = [];
    for (const [index, partition] of (this.image.topics.byName(TOPIC)?.partitions ?? []).entries()) {
      const { leader, leaderEpoch, isr, elr } = partition;
      lines.push(`${index}: leader ${leader} in ${leaderEpoch}, in sync ${isr}, eligible ${elr}`);
      for (const machine of this.machines.values()) lines.push(`   ${machine.describe(index)}`);
    }
    return lines.join('\n');
  }

  /** The changes in the metadata after the first `count` records. */
  deltaSince(count: number, image: MetadataImage): MetadataDelta {
    const delta = new MetadataDelta();
    for (let at = count; at < this.records.length; at++) {
      image.replay(this.records[at]!, asOffset(BigInt(at)), delta);
    }
    image.lastOffset = asOffset(BigInt(this.records.length - 1));
    return delta;
  }
}

function decided({ code }: Failure): MessageOf<typeof AlterPartitionResponse> {
  return decoded(AlterPartitionResponse, { throttleTimeMs: 0, errorCode: code, topics: [] });
}

/** The incarnation id of a broker's process. */
export function incarnationOf(id: NodeId, run: number): Uuid {
  return asUuid(Buffer.alloc(16, `process ${id} ${run}`).toString('base64url'));
}
