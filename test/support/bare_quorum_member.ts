import assert from 'node:assert/strict';
import { Fetch } from '../../src/messages/01_fetch.ts';
import { ApiVersions } from '../../src/messages/18_api_versions.ts';
import { Vote } from '../../src/messages/52_vote.ts';
import { BeginQuorumEpoch } from '../../src/messages/53_begin_quorum_epoch.ts';
import { EndQuorumEpoch } from '../../src/messages/54_end_quorum_epoch.ts';
import { DescribeQuorum } from '../../src/messages/55_describe_quorum.ts';
import { FetchSnapshot } from '../../src/messages/59_fetch_snapshot.ts';
import { DescribeCluster } from '../../src/messages/60_describe_cluster.ts';
import { AddRaftVoter } from '../../src/messages/80_add_raft_voter.ts';
import { RemoveRaftVoter } from '../../src/messages/81_remove_raft_voter.ts';
import { UpdateRaftVoter } from '../../src/messages/82_update_raft_voter.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { asNodeId, type Offset, type Uuid } from '../../src/model/ids.ts';
import type { Logger } from '../../src/model/ports.ts';
import { randomUuid } from '../../src/model/uuid.ts';
import { wait } from '../../src/model/wait.ts';
import type { Endpoint } from '../../src/peers/peer_sender.ts';
import type { Api } from '../../src/protocol/schema.ts';
import { KraftNode, type KraftNodeOptions } from '../../src/raft/kraft_node.ts';
import type { MetadataLog } from '../../src/raft/replication/metadata_log.ts';
import { metadataLogDirectory } from '../../src/raft/replication/partition_metadata_log.ts';
import { syncedMetadataEnd } from '../../src/simulation/invariants/metadata_fetch_invariants.ts';
import type { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedDisk } from '../../src/simulation/simulated_disk.ts';
import type { SimulatedMount } from '../../src/simulation/simulated_mount.ts';
import type { BareQuorum } from './bare_quorum.ts';
import { MemberPeers } from './bare_quorum_peers.ts';
import { DATA_DIRECTORY, openMetadataLog, QuorumRecorder } from './quorum_parts.ts';

const LISTENER = 'CONTROLLER';
const PORT = 9093;
const SEGMENT_BYTES = 2 ** 30;

interface Process {
  readonly incarnationId: Uuid;
  readonly clock: SimulatedClock;
  readonly disk: SimulatedMount;
  readonly log: MetadataLog;
  readonly node: KraftNode;
  readonly listener: QuorumRecorder;
  /** Called when the process dies: connections to it break. */
  readonly deaths: Set<() => void>;
}

/** A machine of a bare quorum: its disk, and its process if one runs. */
export class QuorumMember {
  readonly id: number;
  readonly name: string;
  readonly endpoint: Endpoint;
  readonly #quorum: BareQuorum;
  readonly #random: SeededRandom;
  disk: SimulatedDisk;
  /** Number of disks that this machine has had. */
  diskCount = 0;
  directoryId: Uuid;
  /** As in meta.properties. */
  clusterId: string | undefined;
  process: Process | undefined;
  /** Whether the power is off: connections get no answer at all, not even a refusal. */
  isPowerOff = false;
  /** Options that differ from those of the other members. */
  overrides: Partial<KraftNodeOptions> = {};

  constructor(quorum: BareQuorum, id: number) {
    this.#quorum = quorum;
    this.id = id;
    this.name = `node ${id}`;
    this.#random = quorum.random.fork();
    this.endpoint = { host: `n${id}`, port: PORT };
    this.disk = this.#newDisk();
    this.directoryId = randomUuid(this.#random);
    this.clusterId = quorum.options.formattedAs;
  }

  #newDisk(): SimulatedDisk {
    const { time, options } = this.#quorum;
    this.diskCount++;
    return new SimulatedDisk({ time, random: this.#random.fork(), syncMs: options.syncMs ?? 1 });
  }

  get isRunning(): boolean {
    return this.process !== undefined;
  }

  get #running(): Process {
    assert(this.process !== undefined, `${this.name} is not running`);
    return this.process;
  }

  get node(): KraftNode {
    return this.#running.node;
  }

  get listener(): QuorumRecorder {
    return this.#running.listener;
  }

  get log(): MetadataLog {
    return this.#running.log;
  }

  /** The end of the log that a power failure would leave. */
  get syncedEnd(): bigint {
    return syncedMetadataEnd(this.disk);
  }

  get leads(): boolean {
    return this.process?.listener.leader?.leaderId === this.id;
  }

  get replica(): string {
    return `${this.id}@${this.directoryId}`;
  }

  async start(): Promise<void> {
    await this.#quorum.time.run(this.launch());
  }

  /** Starts a process; resolves when it runs. */
  async launch(): Promise<void> {
    assert(this.process === undefined, `${this.name} is running`);
    const { checks, options, settings, time } = this.#quorum;
    this.isPowerOff = false;
    const clock = new SimulatedClock(time);
    const disk = this.disk.mount(clock);
    disk.makeDirectory(DATA_DIRECTORY);
    await disk.syncDirectory('/');
    const random = this.#random.fork();
    const incarnationId = randomUuid(random);
    const ports = { clock, disk, random, logger: this.#logger() };
    const peers = new MemberPeers(this.#quorum, this.id, clock);
    const log = await openMetadataLog(ports, SEGMENT_BYTES);
    const node = await KraftNode.open({
      identity: {
        nodeId: asNodeId(this.id),
        directoryId: this.directoryId,
        incarnationId,
        clusterId: this.clusterId,
        adoptClusterId: async clusterId => {
          await wait(clock, this.disk.syncMs * random.fraction());
          this.clusterId = clusterId;
          return undefined;
        },
      },
      isController: this.id <= options.voters || options.autoJoin === true,
      staticVoters: this.#quorum.all
        .slice(0, options.voters)
        .map(({ id, endpoint }) => ({ id: asNodeId(id), endpoint })),
      bootstrapServers: [],
      isOwn: () => false,
      listenerName: LISTENER,
      endpoints: [{ name: LISTENER, ...this.endpoint }],
      settings,
      log,
      directory: metadataLogDirectory(DATA_DIRECTORY),
      ports: { ...ports, peers, fetchPeers: peers },
      fatal: failure => checks.fail(`${this.name} failed: ${failure}`),
      ...this.overrides,
    });
    assert(!failed(node), String(node));
    const listener = new QuorumRecorder();
    this.process = { clock, disk, log, node, listener, deaths: new Set(), incarnationId };
    checks.opened(this, node, peers);
    node.start();
    node.register(listener);
  }

  #logger(): Logger {
    const log = (message: string, fields: Readonly<Record<string, unknown>> = {}) =>
      this.#quorum.onLog?.(this, message, fields);
    const logger: Logger = { debug() {}, info: log, warn: log, error: log, with: () => logger };
    return logger;
  }

  /** Takes a snapshot of the member's state; returns its end. */
  async takeSnapshot(): Promise<Offset> {
    const { end, values } = this.listener;
    const taking = this.node.takeSnapshot(
      end,
      values.map(value => Buffer.from(value)),
    );
    const id = await this.#quorum.time.run(taking);
    assert(!failed(id), String(id));
    return id.endOffset;
  }

  /** Kills the process. The machine stays up, so connections to the process break at once. */
  kill(): void {
    const { process } = this;
    this.#end();
    for (const death of process?.deaths ?? []) death();
  }

  #end(): void {
    this.process?.clock.stop();
    this.process?.disk.kill();
    this.process = undefined;
  }

  /** Cuts the power: what was not synced may be lost, and no peer is told. */
  crash(): void {
    this.isPowerOff = true;
    this.#end();
    this.disk.crash({ random: this.#random });
  }

  /** Replaces the disk by an empty one. */
  wipe(): void {
    this.kill();
    this.disk = this.#newDisk();
    this.directoryId = randomUuid(this.#random);
    this.clusterId = undefined;
  }

  /** Answers a request, as a server would. */
  async handle(api: Api, request: never, version: number): Promise<unknown> {
    const { node, incarnationId } = this.#running;
    const context = { version };
    switch (api) {
      case Fetch:
        return await node.handleFetch(request, context);
      case Vote:
        return await node.handleVote(request, context);
      case BeginQuorumEpoch:
        return await node.handleBeginQuorumEpoch(request, context);
      case EndQuorumEpoch:
        return await node.handleEndQuorumEpoch(request, context);
      case FetchSnapshot:
        return await node.handleFetchSnapshot(request, context);
      case AddRaftVoter:
        return await node.handleAddRaftVoter(request);
      case RemoveRaftVoter:
        return await node.handleRemoveRaftVoter(request);
      case UpdateRaftVoter:
        return node.handleUpdateRaftVoter(request, context);
      case ApiVersions:
        return {
          errorCode: 0,
          apiKeys: [],
          supportedFeatures: [{ name: 'kraft.version', minVersion: 0, maxVersion: 1 }],
          process: { nodeId: node.nodeId, clusterId: node.clusterId ?? '', incarnationId },
        };
      case DescribeQuorum:
        return node.handleDescribeQuorum(request, context);
      case DescribeCluster: {
        const { clusterId } = node;
        const errorCode = clusterId === undefined ? Errors.BROKER_NOT_AVAILABLE : Errors.NONE;
        return { throttleTimeMs: 0, errorCode, clusterId: clusterId ?? '', brokers: [] };
      }
      default:
        assert.fail(`no node is asked ${api.name}`);
    }
  }
}
