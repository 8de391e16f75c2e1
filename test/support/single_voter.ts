import assert from 'node:assert/strict';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure, failed } from '../../src/model/failure.ts';
import { asNodeId, type Uuid } from '../../src/model/ids.ts';
import { randomUuid } from '../../src/model/uuid.ts';
import type { PeerSender } from '../../src/peers/peer_sender.ts';
import { KraftNode } from '../../src/raft/kraft_node.ts';
import { DEFAULT_QUORUM_SETTINGS } from '../../src/raft/quorum_settings.ts';
import { metadataLogDirectory } from '../../src/raft/replication/partition_metadata_log.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedDisk } from '../../src/simulation/simulated_disk.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import type { SimulatedMount } from '../../src/simulation/simulated_mount.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { DATA_DIRECTORY, openMetadataLog, QuorumRecorder } from './quorum_parts.ts';

/** No other node exists. */
const NO_PEERS: PeerSender = {
  send: () => Promise.resolve(new Failure(Errors.NETWORK_EXCEPTION, 'there is no other node')),
  probe: () => Promise.resolve('unknown'),
};

/** A machine with one disk. Its processes, one after the other, are the only voter of a quorum. */
export class SingleVoter {
  readonly time = new SimulatedTime();
  readonly random = new SeededRandom(7);
  readonly device = new SimulatedDisk({ time: this.time, random: this.random.fork(), syncMs: 1 });
  directoryId: Uuid = randomUuid(this.random);
  /** As in meta.properties. */
  clusterId: string | undefined;
  segmentBytes = 1024 * 1024;
  retentionBytes = 100 * 1024 * 1024;
  node!: KraftNode;
  clock!: SimulatedClock;
  logger!: SimulatedLogger;
  disk!: SimulatedMount;
  readonly failures: Failure[] = [];

  /** Starts a process, which mounts the disk. */
  async boot(): Promise<void> {
    this.clock = new SimulatedClock(this.time);
    this.disk = this.device.mount(this.clock);
    this.logger = new SimulatedLogger(this.clock);
    this.disk.makeDirectory(DATA_DIRECTORY);
    await this.time.run(this.disk.syncDirectory('/'));
  }

  /** Writes files into the directory of the log. */
  async install(files: Readonly<Record<string, Buffer>>): Promise<void> {
    await this.boot();
    const directory = metadataLogDirectory(DATA_DIRECTORY);
    this.disk.makeDirectory(directory);
    for (const [name, bytes] of Object.entries(files)) {
      const file = this.disk.open(`${directory}/${name}`, 'create');
      file.write(0, [bytes]);
      file.close();
    }
    this.kill();
  }

  async open(): Promise<KraftNode | Failure> {
    await this.boot();
    const { clock, disk, logger, failures } = this;
    const random = this.random.fork();
    const log = await this.time.run(openMetadataLog({ disk, clock, random, logger }, this.segmentBytes));
    return await this.time.run(
      KraftNode.open({
        identity: {
          nodeId: asNodeId(1),
          directoryId: this.directoryId,
          incarnationId: randomUuid(random),
          clusterId: this.clusterId,
          adoptClusterId: async clusterId => {
            this.clusterId = clusterId;
            return undefined;
          },
        },
        isController: true,
        staticVoters: [{ id: asNodeId(1), endpoint: { host: 'one', port: 9093 } }],
        bootstrapServers: [],
        isOwn: () => false,
        listenerName: 'CONTROLLER',
        endpoints: [{ name: 'CONTROLLER', host: 'one', port: 9093 }],
        settings: {
          ...DEFAULT_QUORUM_SETTINGS,
          retention: { maxBytes: this.retentionBytes, maxAgeMs: -1 },
        },
        log,
        directory: metadataLogDirectory(DATA_DIRECTORY),
        ports: { clock, random, logger, disk, peers: NO_PEERS, fetchPeers: NO_PEERS },
        fatal: failure => failures.push(failure),
      }),
    );
  }

  /** Opens and starts the node, and waits until it leads. */
  async start(): Promise<QuorumRecorder> {
    const node = await this.open();
    assert(!failed(node), String(node));
    this.node = node;
    node.start();
    const recorder = new QuorumRecorder();
    node.register(recorder);
    await this.time.runUntil(() => recorder.leader?.leaderId === 1);
    return recorder;
  }

  /** Kills the process. */
  kill(): void {
    this.clock.stop();
    this.disk.kill();
  }

  /** Cuts the power: what was not synced is lost. */
  crash(): void {
    this.kill();
    this.device.crash('drop-unsynced');
  }
}
