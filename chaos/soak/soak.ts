/* One soak, from the start of its nodes to its outcomes. */
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { librdkafkaPython } from '../../conformance/clients.ts';
import { librdkafkaOptions } from '../../conformance/security/logins.ts';
import { Cluster } from '../../harness/cluster.ts';
import { odradekEngine } from '../../harness/engines.ts';
import { freePorts } from '../../harness/free_ports.ts';
import type { NodeProcess } from '../../harness/node_process.ts';
import { createTopic } from '../../harness/own_client.ts';
import { freePlaces, HOST, replicationSettings } from '../../harness/place.ts';
import { workshopIn } from '../../harness/toolchain.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { chooseFault, MACHINE_FAULTS, type MachineWorld } from '../faults.ts';
import { progress } from '../session.ts';
import { judgeLevelling } from './levelling.ts';
import { Operator } from './operator.ts';
import { PythonClients } from './python_clients.ts';
import { ALLOWANCES, type Quantity, type Sample, takeSample } from './quantities.ts';
import { LOG_SETTINGS, SoakCluster, type SoakPlace } from './soak_cluster.ts';
import { visit } from './visits.ts';

const SAMPLE_MS = 20_000;
const BETWEEN_FAULTS_MS = 20_000;
/** Visits begin at a fixed rate, so that the amount of live state does not depend on the machine's speed. */
const VISIT_MS = 5_000;
const MAX_VISITS_AT_ONCE = 6;
const RESIDENTS_TIMEOUT_MS = 300_000;
/** The retention of the lasting topics. Their records are read back long before. */
const RETENTION_MS = 120_000;
const MIN_CONTROLLER_SHARE = 0.75;

export interface Outcome {
  readonly isGood: boolean;
  readonly text: string;
}

interface SoakOptions {
  readonly minutes: number;
  readonly seed: number;
}

interface SoakParts extends SoakOptions {
  readonly cluster: SoakCluster;
  /** The source of the mirror. */
  readonly source: Cluster;
  readonly operator: Operator;
  readonly python: PythonClients;
  /** The node that is measured. No fault hits it, since a restart would hide its growth. */
  readonly lasting: NodeProcess<SoakPlace>;
  readonly webhook: Webhook;
}

interface Webhook {
  readonly url: string;
  messages: number;
}

async function openWebhook(): Promise<Webhook> {
  const [port] = await freePorts(1);
  const webhook = { url: `http://${HOST}:${port}/`, messages: 0 };
  const server = createServer((request, response) => {
    webhook.messages++;
    request.resume().once('end', () => response.end());
  });
  await once(server.listen(port, HOST), 'listening');
  return webhook;
}

export class Soak {
  readonly #parts: SoakParts;
  readonly #startedMs = performance.now();
  readonly #samples: Sample[] = [];
  readonly #counts = { visits: 0, unfinished: 0, faults: 0, samplesAsController: 0 };
  /** Rejects with the first problem, which ends the run. */
  readonly #problem: Promise<never>;
  #fail: (error: Error) => void = () => {};

  private constructor(parts: SoakParts) {
    this.#parts = parts;
    this.#problem = new Promise((_, reject) => {
      this.#fail = reject;
    });
    for (const node of [...parts.cluster.nodes, ...parts.source.nodes])
      node.onSurprise = what => this.#fail(new Error(what));
  }

  /** Starts the nodes, and creates the lasting topics and the mirror. */
  static async start(folder: string, options: SoakOptions): Promise<Soak> {
    const interpreter = await librdkafkaPython(workshopIn(folder, progress));
    const webhook = await openWebhook();
    const cluster = await SoakCluster.create(folder, webhook.url);
    const source = new Cluster({
      engine: odradekEngine(),
      folder: join(folder, 'source'),
      places: await freePlaces(1),
      settings: () => [...replicationSettings(1), ...LOG_SETTINGS, 'http.listeners=', 'trash.retention.ms=0'],
    });
    await Promise.all([cluster.start(), source.start()]);
    const operator = new Operator(cluster);
    const configs = { 'retention.ms': String(RETENTION_MS) };
    await createTopic(source.bootstrap, 'mirrored', { partitions: 2, replicationFactor: 1, configs });
    await operator.command(`mirror create standby --from ${source.address}`);
    await operator.command(
      `topic create tiered -p 3 -c remote.storage.enable=true -c retention.ms=${RETENTION_MS} -c local.retention.ms=1000 -c segment.ms=10000`,
    );
    await operator.command(
      'topic create table -p 1 -c cleanup.policy=compact -c max.compaction.lag.ms=20000',
    );
    await operator.command('quota set --client-id * request_percentage=1000');
    const controller = await operator.controller();
    const lasting = cluster.nodes.find(({ id }) => id === controller)!;
    progress(`seed ${options.seed}; node ${lasting.id} is measured; logs in ${folder}`);
    const python = new PythonClients(interpreter, cluster);
    return new Soak({ ...options, cluster, source, operator, python, lasting, webhook });
  }

  /** @throws at the first loss, exit of a node, or operation that keeps failing */
  run(): Promise<Outcome[]> {
    return Promise.race([this.#work(), this.#problem]);
  }

  /** The part of the run's time that has passed. */
  get #elapsedShare(): number {
    return (performance.now() - this.#startedMs) / (this.#parts.minutes * 60_000);
  }

  async #work(): Promise<Outcome[]> {
    const { cluster, lasting, operator, python, source, webhook } = this.#parts;
    const settings = librdkafkaOptions(operator.login);
    const residents = python.start('residents.py', { name: 'residents', settings, source: source.address });
    residents.ended.catch(this.#fail);
    await Promise.all([this.#churn(), this.#makeFaults(), this.#measure()]);
    const hasFinished = await residents.finish(RESIDENTS_TIMEOUT_MS);
    await operator.query(`backup verify ${cluster.backupUrl} --compare`);
    // A snapshot blocks the node and raises its resident memory for good, so it comes last.
    await cluster.memoryOf(lasting.id, join(cluster.folder, 'end.heapsnapshot'));
    await Promise.all([cluster.stop(), source.stop()]);
    const { faults, samplesAsController, unfinished, visits } = this.#counts;
    return [
      { isGood: hasFinished, text: `lasting clients: ${hasFinished ? await residents.ended : 'they hang'}` },
      {
        isGood: unfinished === 0,
        text: `${visits} visits, ${unfinished} of them with a client that hung`,
      },
      {
        isGood: faults > 0 && webhook.messages > 0,
        text: `${faults} faults, ${webhook.messages} messages of alerts`,
      },
      {
        isGood: samplesAsController >= MIN_CONTROLLER_SHARE * this.#samples.length,
        text: `node ${lasting.id} was the active controller in ${samplesAsController} of ${this.#samples.length} samples`,
      },
      ...(Object.keys(ALLOWANCES) as Quantity[]).map(quantity => this.#judge(quantity)),
    ];
  }

  #judge(quantity: Quantity): Outcome {
    const verdict = judgeLevelling(
      this.#samples.map(sample => sample[quantity]),
      ALLOWANCES[quantity],
    );
    if (verdict === undefined) return { isGood: false, text: `${quantity}: too few samples` };
    const [earlier, later, allowed] = [verdict.earlier, verdict.later, verdict.allowed].map(value =>
      Math.round(value).toLocaleString('en'),
    );
    return {
      // Zero would mean that a feature is off, or that its files have other names.
      isGood: verdict.isLevel && verdict.later > 0,
      text: `${quantity}: ${earlier}, then ${later}; it may grow by ${allowed}`,
    };
  }

  async #churn(): Promise<void> {
    const { operator, python } = this.#parts;
    const running = new Set<Promise<void>>();
    for (; this.#elapsedShare < 1; await sleep(VISIT_MS)) {
      if (running.size === MAX_VISITS_AT_ONCE) continue;
      const number = ++this.#counts.visits;
      const ended: Promise<void> = visit(number, operator, python).then(hasFinished => {
        running.delete(ended);
        if (hasFinished) return;
        this.#counts.unfinished++;
        progress(`the clients of visit ${number} hung: see visit-${number}.log`);
      }, this.#fail);
      running.add(ended);
    }
    await Promise.all(running);
  }

  async #makeFaults(): Promise<void> {
    const { cluster, lasting, operator, seed } = this.#parts;
    const others = cluster.nodes.filter(node => node !== lasting);
    const world: MachineWorld = {
      cluster: { nodes: others, sicken: (id, symptoms) => cluster.sicken(id, symptoms) },
      random: new SeededRandom(seed),
      problem: text => this.#fail(new Error(text)),
    };
    for (await sleep(BETWEEN_FAULTS_MS); this.#elapsedShare < 1; await sleep(BETWEEN_FAULTS_MS)) {
      const controller = await operator.controller();
      const rival = others.find(({ id }) => id === controller);
      if (rival === undefined) progress((await chooseFault(world.random, MACHINE_FAULTS).run(world))!);
      else {
        progress(`restart of node ${rival.id}, which has become the active controller`);
        await rival.restart('SIGTERM');
      }
      this.#counts.faults++;
      await operator.untilCaughtUp();
    }
  }

  async #measure(): Promise<void> {
    const { cluster, lasting, operator } = this.#parts;
    const file = join(cluster.folder, 'samples.csv');
    appendFileSync(file, `seconds,${Object.keys(ALLOWANCES)}\n`);
    for (; this.#elapsedShare < 1; await sleep(SAMPLE_MS)) {
      const sample = await takeSample(cluster, lasting);
      this.#samples.push(sample);
      const seconds = Math.round((performance.now() - this.#startedMs) / 1000);
      appendFileSync(file, `${seconds},${Object.values(sample)}\n`);
      if ((await operator.controller()) === lasting.id) this.#counts.samplesAsController++;
      await operator.request('httpPort', '/metrics');
    }
  }
}
