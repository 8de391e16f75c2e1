/* The nodes that clients are run against, with the settings that the cases rely on. */
import { Cluster } from '../../harness/cluster.ts';
import type { Admin, Engine } from '../../harness/engines.ts';
import { freePlaces, type Place, replicationSettings } from '../../harness/place.ts';

export interface TestedPlace extends Place {
  /** The port for clients with certificates, if the node has security. */
  readonly certificatePort: number;
}

/** How nodes are reached instead of by PLAINTEXT. */
export interface Security {
  readonly admin: Admin;
  /** The listeners, and all that they need. */
  settings(place: TestedPlace): readonly string[];
}

interface TestedOptions {
  /** One node on free ports without it. */
  readonly places?: readonly TestedPlace[] | undefined;
  readonly security?: Security | undefined;
  /** They replace the suite's settings with the same keys. */
  readonly settings?: readonly string[];
}

const WITHOUT_SECURITY = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
];

const settingsOf = (nodeCount: number): string[] => [
  ...replicationSettings(nodeCount),
  `share.coordinator.state.topic.replication.factor=${Math.min(3, nodeCount)}`,
  `share.coordinator.state.topic.min.isr=${Math.min(2, nodeCount)}`,
  // The records are years old, and must be there until they were read: old ones are deleted after that delay.
  'log.initial.task.delay.ms=3600000',
  'auto.create.topics.enable=false',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms=500',
  'group.initial.rebalance.delay.ms=0',
  'group.consumer.min.session.timeout.ms=6000',
  'group.share.min.session.timeout.ms=6000',
  'group.streams.min.session.timeout.ms=6000',
];

export const testedPlaces = (count: number): Promise<TestedPlace[]> => freePlaces(count, 'certificatePort');

export class TestedCluster extends Cluster<TestedPlace> {
  #kills = 0;

  /** Formats the nodes in `folder`, starts them, and waits until all are ready. */
  static async start(engine: Engine, folder: string, options: TestedOptions = {}): Promise<TestedCluster> {
    const { places = await testedPlaces(1), security, settings = [] } = options;
    const cluster = new TestedCluster({
      engine,
      folder,
      places,
      settings: place => [
        ...settingsOf(places.length),
        ...(security?.settings(place) ?? WITHOUT_SECURITY),
        ...settings,
      ],
    });
    await cluster.format(security?.admin);
    await cluster.start();
    return cluster;
  }

  /** Where clients with certificates connect. */
  get certificateAddress(): string {
    return this.nodes.map(({ place }) => `${place.host}:${place.certificatePort}`).join();
  }

  /** Called when a node exits although nobody asked it to. */
  set onSurprise(listener: ((what: string) => void) | undefined) {
    for (const node of this.nodes) node.onSurprise = listener;
  }

  /** SIGKILL, and at once a new start. Each call takes the next node. */
  async killAndRestart(): Promise<void> {
    await this.nodes[this.#kills++ % this.nodes.length]!.restart('SIGKILL');
  }
}
