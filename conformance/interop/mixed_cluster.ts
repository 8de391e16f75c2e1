/* One quorum, and a broker of each kind: Odradek's and Apache Kafka's, in either one's cluster. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from '../../harness/cluster.ts';
import { odradekEngine } from '../../harness/engines.ts';
import type { NodeProcess } from '../../harness/node_process.ts';
import { freePlaces, type Place } from '../../harness/place.ts';
import { smallKafkaEngine } from '../engines.ts';

export type Make = 'odradek' | 'kafka';

const CONTROLLER_ID = 100;
/** The ids of the brokers. */
export const BROKERS: Readonly<Record<Make, number>> = { odradek: 1, kafka: 2 };

/** Kafka's brokers send a heartbeat every two seconds. */
const CONTROLLER_SETTINGS = ['broker.session.timeout.ms=9000'];
const BROKER_SETTINGS = [
  'offsets.topic.replication.factor=2',
  'offsets.topic.num.partitions=4',
  'group.initial.rebalance.delay.ms=0',
];

interface MixedPlace extends Place {
  readonly make: Make;
}

export class MixedCluster extends Cluster<MixedPlace> {
  /** Starts a controller of one make and a broker of each, on directories that Kafka's storage tool has formatted. */
  static async start(controllerMake: Make, classPath: string): Promise<MixedCluster> {
    const [first, second, third] = await freePlaces(3);
    const cluster = new MixedCluster({
      folder: mkdtempSync(join(tmpdir(), 'odradek-mixed-')),
      engine: smallKafkaEngine(classPath),
      places: [
        { ...first!, id: CONTROLLER_ID, role: 'controller', make: controllerMake },
        { ...second!, id: BROKERS.odradek, role: 'broker', make: 'odradek' },
        { ...third!, id: BROKERS.kafka, role: 'broker', make: 'kafka' },
      ],
      settings: ({ role }) => (role === 'controller' ? CONTROLLER_SETTINGS : BROKER_SETTINGS),
      sharesGroup: true,
    });
    for (const { dataFolder } of cluster.nodes) mkdirSync(dataFolder);
    await cluster.format();
    for (const node of cluster.nodes) if (node.place.make === 'odradek') node.engine = odradekEngine();
    await cluster.nodes[0]!.start();
    await cluster.start();
    return cluster;
  }

  broker(make: Make): NodeProcess<MixedPlace> {
    return this.nodes.find(({ id }) => id === BROKERS[make])!;
  }

  /** @param keep leaves the logs and the data, and says where */
  async close({ keep }: { readonly keep: boolean }): Promise<void> {
    await this.stop('SIGKILL');
    if (keep) console.error(`Kept: ${this.folder}`);
    else rmSync(this.folder, { recursive: true, force: true });
  }
}
