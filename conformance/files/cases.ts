/*
 * Files of nodes, read by other programs: Kafka's DumpLogSegments on every file of a node, and the same directory under
 * Kafka and under the node, one after the other. The cases start nodes of their own.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Engine, odradekEngine } from '../../harness/engines.ts';
import { smallKafkaEngine } from '../engines.ts';
import { TestedCluster, type TestedPlace, testedPlaces } from '../runner/tested_cluster.ts';
import type { Case, Scenario } from '../support/program.ts';
import { dumpEverything } from './dump.ts';
import { fillTrash, recover } from './mishaps.ts';
import { loseCoordinatorLog, TransactionsOnDisk } from './transactions.ts';
import { checkWork, doWork, type Work } from './work.ts';

const kafka = (): Engine => smallKafkaEngine(process.env['CONFORMANCE_CLASS_PATH']!);

const lastRelease = (): Engine => odradekEngine(process.env['CONFORMANCE_LAST_RELEASE']!);

const olderRelease = (): Engine => odradekEngine(process.env['CONFORMANCE_OLDER_RELEASE']!);

/** The first release has no authorizer, and does not start with one. */
const firstRelease = (): Engine => ({
  ...odradekEngine(process.env['CONFORMANCE_FIRST_RELEASE']!),
  refuses: ['authorizer.class.name'],
});

/** Kafka on a directory that is somebody's already: it is not formatted. */
const kafkaAsItIs = (): Engine => ({ ...kafka(), format: undefined });

interface PlaceOptions {
  /** Whether all of its nodes know transactions: the first release does not. */
  readonly transactions: boolean;
}

/** A directory, and the nodes that have it one after the other. */
class Place {
  readonly #scenario: Scenario;
  readonly folder = mkdtempSync(join(tmpdir(), 'odradek-conformance-files-'));
  readonly works: Work[] = [];
  readonly transactions: TransactionsOnDisk | undefined;
  #nodes = 0;
  /** The ports of all later nodes, if they must not change. */
  ports: readonly TestedPlace[] | undefined;

  constructor(scenario: Scenario, { transactions }: PlaceOptions) {
    this.#scenario = scenario;
    this.transactions = transactions ? new TransactionsOnDisk(scenario) : undefined;
  }

  /** Runs a node: what the nodes before it left must be there, then work is added. */
  async live(
    engine: Engine,
    more: (node: TestedCluster, scenario: Scenario) => Promise<void> = async () => {},
  ) {
    this.#nodes++;
    const node = await TestedCluster.start(engine, this.folder, { places: this.ports });
    try {
      const scenario = { ...this.#scenario, bootstrap: node.address };
      const name = (suffix: string) => this.#scenario.name(`${this.#nodes}-${suffix}`);
      const own: Scenario = { ...scenario, name };
      for (const work of this.works) await checkWork(own, work);
      this.works.push(await doWork(own));
      await this.transactions?.takeTurn(own);
      await more(node, own);
    } finally {
      await node.stop();
    }
  }

  get data(): string {
    return join(this.folder, 'data1');
  }
}

const inPlace =
  (run: (place: Place) => Promise<void>, options: PlaceOptions = { transactions: true }): Case =>
  async scenario => {
    const place = new Place(scenario, options);
    await run(place);
    // Kept when it failed: the files are the evidence.
    rmSync(place.folder, { recursive: true });
  };

const WITHOUT_TRANSACTIONS: PlaceOptions = { transactions: false };

/** Another program takes over a filled trash, and then the directories of a recovery. */
const afterMishaps = (other: () => Engine): Case =>
  inPlace(async place => {
    // A recovered quorum is dynamic: its log has the controller's address.
    place.ports = await testedPlaces(1);
    const fill = async (_: TestedCluster, scenario: Scenario) =>
      void place.works.push(await fillTrash(scenario, place.data));
    await place.live(odradekEngine(), fill);
    await place.live(other());
    await place.live(odradekEngine(), fill);
    await recover(place.folder);
    await place.live(other());
    await place.live(odradekEngine());
  }, WITHOUT_TRANSACTIONS);

/** This build and an earlier release take turns on one directory. */
const releaseCases = (name: string, release: () => Engine): Readonly<Record<string, Case>> => ({
  [`${name}-release-opens-trash-and-recovery`]: afterMishaps(release),

  [`open-what-the-${name}-release-left`]: inPlace(async place => {
    await place.live(release());
    await place.live(odradekEngine());
    await place.live(release());
    await place.live(odradekEngine());
  }),

  [`open-what-the-${name}-release-left-killed`]: inPlace(async place => {
    await place.live(release(), node => node.stop('SIGKILL'));
    await place.live(odradekEngine(), node => node.stop('SIGKILL'));
    await place.live(release());
  }),
});

export const olderReleaseCases = (name: string) => releaseCases(name, olderRelease);

/** The cases that need Kafka's broker or tools. */
export const kafkaCases: Readonly<Record<string, Case>> = {
  'kafka-opens-trash-and-recovery': afterMishaps(kafkaAsItIs),

  'dump-every-file': inPlace(async place => {
    await place.live(odradekEngine(), async (node, scenario) => {
      await node.killAndRestart();
      place.works.push(await doWork({ ...scenario, name: suffix => scenario.name(`again-${suffix}`) }));
    });
    const dumped = await dumpEverything(place.data);
    for (const { topic, ends } of place.works) {
      for (const [partition, end] of ends) {
        assert.equal(dumped.nextOffsets.get(`${topic}-${partition}`), end, `${topic}-${partition}`);
      }
    }
    assert.ok(dumped.metadataRecords.has('TOPIC_RECORD') && dumped.metadataRecords.has('PARTITION_RECORD'));
  }),

  'end-a-hanging-transaction': inPlace(async place => {
    await place.live(odradekEngine(), async (node, scenario) => {
      await node.stop('SIGKILL');
      loseCoordinatorLog(place.data);
      await node.start();
      await place.transactions!.endHanging(scenario);
    });
  }),

  'open-what-kafka-left': inPlace(async place => {
    await place.live(kafka());
    await place.live(odradekEngine());
    await dumpEverything(place.data);
    await place.live(kafkaAsItIs());
    await place.live(odradekEngine());
  }),

  'kafka-opens-what-is-left': inPlace(async place => {
    await place.live(odradekEngine());
    await place.live(kafkaAsItIs());
    await place.live(odradekEngine());
  }),

  'open-what-kafka-left-killed': inPlace(async place => {
    await place.live(kafka(), node => node.stop('SIGKILL'));
    await place.live(odradekEngine(), node => node.stop('SIGKILL'));
    await place.live(kafkaAsItIs());
  }),
};

export const cases: Readonly<Record<string, Case>> = {
  ...kafkaCases,
  ...releaseCases('last', lastRelease),

  'open-what-the-first-release-left': inPlace(async place => {
    await place.live(firstRelease());
    await place.live(odradekEngine());
    await place.live(firstRelease());
    await place.live(odradekEngine());
  }, WITHOUT_TRANSACTIONS),

  'open-what-the-first-release-left-killed': inPlace(async place => {
    await place.live(firstRelease(), node => node.stop('SIGKILL'));
    await place.live(odradekEngine(), node => node.stop('SIGKILL'));
    await place.live(firstRelease());
  }, WITHOUT_TRANSACTIONS),
};
