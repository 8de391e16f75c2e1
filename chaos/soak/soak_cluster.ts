/* Three nodes on loopback with every feature on. Retentions are so short that all stores are full after a few minutes. */
import { connect } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import type { TestedPlace } from '../../conformance/runner/tested_cluster.ts';
import { SecuredNodes } from '../../conformance/security/secured_nodes.ts';
import type { Command } from '../../harness/children.ts';
import { Cluster } from '../../harness/cluster.ts';
import { odradekEngine } from '../../harness/engines.ts';
import { freePlaces, HOST, replicationSettings } from '../../harness/place.ts';
import { Sickness, type Symptoms } from '../../harness/sickness.ts';

export interface SoakPlace extends TestedPlace {
  readonly httpPort: number;
  readonly registryPort: number;
}

/** The answer of probe.cjs. `code` is a part of `heapUsed`. */
type MemoryBytes = Readonly<Record<'heapUsed' | 'code' | 'arrayBuffers' | 'rss', number>>;

const NODES = 3;
const SEGMENT_BYTES = 65_536;

/** The settings that let old records go soon. The source of the mirror has them too. */
export const LOG_SETTINGS = [
  'auto.create.topics.enable=false',
  'log.initial.task.delay.ms=1000',
  'log.retention.check.interval.ms=2000',
  'log.segment.delete.delay.ms=2000',
  'log.cleaner.backoff.ms=2000',
  'log.cleaner.delete.retention.ms=30000',
  'log.roll.ms=20000',
];

const SETTINGS = [
  ...replicationSettings(NODES),
  ...LOG_SETTINGS,
  // A busy machine must not end the term of the measured controller.
  'controller.quorum.fetch.timeout.ms=8000',
  'broker.session.timeout.ms=4000',
  'log.journal.bytes=4194304',
  'log.scrub.interval.ms=60000',
  'trash.retention.ms=60000',
  'backup.interval.ms=3000',
  'backup.retention.ms=30000',
  'remote.log.storage.system.enable=true',
  'remote.log.cache.bytes=16777216',
  'remote.log.manager.task.interval.ms=2000',
  'rlmm.config.remote.log.metadata.topic.num.partitions=2',
  'internal.remote.log.metadata.spare.records=50',
  `internal.metadata.log.segment.bytes=${SEGMENT_BYTES}`,
  `metadata.log.max.record.bytes.between.snapshots=${SEGMENT_BYTES / 2}`,
  `metadata.max.retention.bytes=${4 * SEGMENT_BYTES}`,
  'offsets.topic.num.partitions=3',
  'offsets.retention.minutes=1',
  'offsets.retention.check.interval.ms=5000',
  'transaction.state.log.num.partitions=3',
  'transactional.id.expiration.ms=60000',
  'transaction.remove.expired.transaction.cleanup.interval.ms=5000',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms=2000',
  'producer.id.expiration.ms=120000',
  'producer.id.expiration.check.interval.ms=5000',
  'share.coordinator.state.topic.num.partitions=3',
  'share.coordinator.state.topic.prune.interval.ms=10000',
  'share.coordinator.cold.partition.snapshot.interval.ms=10000',
  'group.initial.rebalance.delay.ms=0',
  'group.disconnect.timeout.ms=10000',
  ...['consumer', 'share'].flatMap(kind => [
    `group.${kind}.min.heartbeat.interval.ms=500`,
    `group.${kind}.heartbeat.interval.ms=500`,
    `group.${kind}.min.session.timeout.ms=30000`,
    `group.${kind}.session.timeout.ms=30000`,
  ]),
  'alerts.group.wait.ms=0',
  'alerts.group.interval.ms=1000',
  'alert.broker.down.for.ms=0',
];

const probePath = (folder: string, id: number) => join(folder, `${id}.probe`);

/** The command with the probe. A node that has preloaded code does not size its pool of threads itself. */
const probed = ({ file, args, env }: Command, path: string): Command => ({
  file: process.execPath,
  args: ['--expose-gc', '--require', join(import.meta.dirname, 'probe.cjs'), file, ...args],
  env: { ...env, SOAK_PROBE: path, UV_THREADPOOL_SIZE: '32' },
});

export class SoakCluster extends Cluster<SoakPlace> {
  readonly security: SecuredNodes;
  /** The folder with the objects of tier and backup. */
  readonly storeFolder: string;
  readonly backupUrl: string;

  /** Makes the files, and starts nothing. @param webhook the address that gets the alerts */
  static async create(folder: string, webhook: string): Promise<SoakCluster> {
    const places = await freePlaces(NODES, 'certificatePort', 'httpPort', 'registryPort');
    return new SoakCluster(folder, places, webhook);
  }

  private constructor(folder: string, places: readonly SoakPlace[], webhook: string) {
    const security = new SecuredNodes(join(folder, 'security'));
    const storeFolder = join(folder, 'store');
    const urlOf = (name: string) => pathToFileURL(join(storeFolder, name)).href;
    super({
      engine: odradekEngine(),
      folder,
      places,
      settings: place => [
        ...SETTINGS,
        ...security.settings(place),
        `http.listeners=http://${HOST}:${place.httpPort}`,
        `schema.registry.listeners=http://${HOST}:${place.registryPort}`,
        `backup.url=${urlOf('backup')}`,
        `remote.log.storage.url=${urlOf('tier')}`,
        `alerts.webhook.urls=${webhook}`,
        `audit.log.file=${join(folder, `${place.id}.audit`)}`,
      ],
      around: (command, { id }) => new Sickness(folder, id).around(probed(command, probePath(folder, id))),
    });
    this.security = security;
    this.storeFolder = storeFolder;
    this.backupUrl = urlOf('backup');
  }

  /** Gives a node a sick disk; `{}` heals it. */
  sicken(id: number, symptoms: Symptoms): void {
    new Sickness(this.folder, id).set(symptoms);
  }

  /** The memory of a node after a full collection. @param snapshotFile gets a snapshot of its heap */
  async memoryOf(id: number, snapshotFile?: string): Promise<MemoryBytes> {
    const socket = connect(probePath(this.folder, id));
    socket.write(JSON.stringify({ snapshotFile }));
    return (await json(socket)) as MemoryBytes;
  }
}
