/*
 * npm run conformance [-- OPTIONS]: real clients, each in its own language, against a node of the suite's own, or
 * against one that is there already. See README.md for what is covered.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type Command, killAll } from '../harness/children.ts';
import { type Engine, odradekEngine } from '../harness/engines.ts';
import { CACHE, MissingTool, type Workshop } from '../harness/toolchain.ts';
import { CLUSTER_CASES, SECURED_CASES } from './cases.ts';
import { CLIENTS, type Client, javaClassPath } from './clients.ts';
import { commandEngine, smallKafkaEngine } from './engines.ts';
import { Report } from './runner/report.ts';
import { runCases } from './runner/run_cases.ts';
import { TestedCluster, testedPlaces } from './runner/tested_cluster.ts';
import { SECURITY_MODES, SecuredNodes, type SecurityMode } from './security/secured_nodes.ts';

const USAGE = `npm run conformance [-- OPTIONS]
  --only NAME,…          clients (kafkajs), or cases of theirs (kafkajs/kill-9)
  --require-all          a toolchain that is missing is a failure
  --bootstrap HOST:PORT  a node that runs already; cases that restart it are skipped
  --brokers N            so many nodes with replication 3, one of which is killed in the middle of each client's run;
                         without the cases that are about a single node
  --security MODE        nodes with TLS, logins and ACLs: sasl_ssl (passwords) or mtls (certificates); runs a few cases
                         of each client and those about logins, and all of a client that --only names
  --engine COMMAND       starts the node, {file} is its server.properties: 'bin/odradek serve -c {file}';
                         'kafka' is Apache Kafka itself, to check the suite
  --jobs N               clients that run at the same time, each with its own nodes; by default one more than there
                         are cores, and one with --bootstrap or --engine
  --keep                 keep the folder with the node's data and all logs
  --list                 print the clients and their cases`;

function readOptions() {
  try {
    return parseArgs({
      options: {
        only: { type: 'string' },
        'require-all': { type: 'boolean', default: false },
        bootstrap: { type: 'string' },
        engine: { type: 'string' },
        brokers: { type: 'string', default: '1' },
        jobs: { type: 'string' },
        security: { type: 'string' },
        keep: { type: 'boolean', default: false },
        list: { type: 'boolean', default: false },
      },
    }).values;
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${USAGE}`);
    process.exit(2);
  }
}

const KILL = 'kill-9';

function isSecurityMode(mode: string): mode is SecurityMode {
  return (SECURITY_MODES as readonly string[]).includes(mode);
}

interface Selection {
  readonly client: Client;
  readonly cases: readonly string[];
}

/** The clients and cases that --only names, or all that fit; unknown names end the program. */
function select({ only, brokers, security, bootstrap, list }: ReturnType<typeof readOptions>): Selection[] {
  if (!/^[1-9]$/.test(brokers)) {
    console.error(`--brokers: a number from 1 to 9, not ${brokers}`);
    process.exit(2);
  }
  if (security !== undefined && (!isSecurityMode(security) || bootstrap !== undefined)) {
    console.error(`--security: ${SECURITY_MODES.join(' or ')}, and not with --bootstrap`);
    process.exit(2);
  }
  const isCluster = brokers !== '1';
  const clients = security === undefined ? CLIENTS : CLIENTS.flatMap(withLoginCases);
  const fitting = (cases: readonly string[]) =>
    isCluster ? withKillAmong(cases.filter(name => CLUSTER_CASES.has(name))) : cases;
  if (only === undefined) {
    const few = ({ cases, secured }: Client) =>
      security === undefined
        ? cases
        : cases.filter(name => SECURED_CASES.has(name) || secured!.cases.includes(name));
    return clients
      .filter(({ isOptional }) => isOptional !== true || list)
      .map(client => ({ client, cases: fitting(few(client)) }))
      .filter(hasCases);
  }
  const wanted = only.split(',').map(name => name.trim());
  const known = new Set(
    clients.flatMap(({ name, cases }) => [name, ...cases.map(each => `${name}/${each}`)]),
  );
  for (const name of wanted) {
    if (known.has(name)) continue;
    console.error(`--only: there is no client or case ${name}; --list names them all`);
    process.exit(2);
  }
  return clients
    .map(client => ({
      client,
      cases: wanted.includes(client.name)
        ? fitting(client.cases)
        : client.cases.filter(each => wanted.includes(`${client.name}/${each}`)),
    }))
    .filter(hasCases);
}

const withLoginCases = (client: Client): Client[] =>
  client.secured === undefined ? [] : [{ ...client, cases: [...client.cases, ...client.secured.cases] }];

/** Has the node killed in the middle of the cases: those behind find its coordinators and leaders elsewhere. */
function withKillAmong(cases: readonly string[]): string[] {
  const others = cases.filter(name => name !== KILL);
  const groups = others.findIndex(name => name.startsWith('group-'));
  const at = groups < 0 ? Math.ceil(others.length / 2) : groups;
  return cases.length === others.length ? others : [...others.slice(0, at), KILL, ...others.slice(at)];
}

const hasCases = ({ cases }: Selection): boolean => cases.length > 0;

/** Clients mostly wait, for rebalances and timeouts. Many more than there are cores would make those expire. */
function jobCount({ jobs, bootstrap, engine }: ReturnType<typeof readOptions>): number {
  if (jobs === undefined)
    return bootstrap === undefined && engine === undefined ? availableParallelism() + 1 : 1;
  if (/^[1-9]\d?$/.test(jobs) && (bootstrap === undefined || jobs === '1')) return Number(jobs);
  console.error(`--jobs: a number from 1 to 99, and 1 with --bootstrap, not ${jobs}`);
  process.exit(2);
}

interface Prepared extends Selection {
  readonly command: Command;
}

class Run {
  readonly #options: ReturnType<typeof readOptions>;
  readonly #report = new Report();
  /** The nodes' files and every log. */
  readonly #folder = mkdtempSync(join(tmpdir(), 'odradek-conformance-'));
  readonly #security: SecuredNodes | undefined;
  #engine: Promise<Engine> | undefined;

  constructor(options: ReturnType<typeof readOptions>) {
    this.#options = options;
    if (options.security !== undefined) this.#security = new SecuredNodes(join(this.#folder, 'security'));
  }

  async main(selected: readonly Selection[], jobs: number): Promise<void> {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => this.#interrupted());
    this.#report.progress(`${selected.map(({ client }) => client.name).join(', ')}; logs in ${this.#folder}`);
    // Builds come first: they share folders, and would take the cores from cases that have timeouts.
    const waiting: Prepared[] = [];
    for (const each of selected) {
      const command = await this.#prepare(each.client, each.cases.length);
      if (command !== undefined) waiting.push({ ...each, command });
    }
    const work = async () => {
      for (let next = waiting.shift(); next !== undefined; next = waiting.shift())
        await this.#runWithNode(next);
    };
    await Promise.all(Array.from({ length: jobs }, work));
    // A cluster that did not start may have left nodes.
    killAll();
    this.#report.close();
    if (this.#report.failed > 0) process.exitCode = 1;
    if (this.#report.failed > 0 || this.#options.keep) console.log(`Kept: ${this.#folder}`);
    else rmSync(this.#folder, { recursive: true });
  }

  #failed(client: string, name: string, error: unknown, log: string): void {
    this.#report.outcome({ client, name, seconds: 0, failure: { reason: (error as Error).message, log } });
  }

  #workshop(name: string): Workshop {
    const progress = (text: string) => this.#report.progress(`${name}: ${text}`);
    return { cache: CACHE, logPath: join(this.#folder, `${name}-setup.log`), progress };
  }

  /** Each client has new nodes, so its cases don't depend on which clients run before or beside it. */
  async #runWithNode(prepared: Prepared): Promise<void> {
    const { name } = prepared.client;
    const folder = join(this.#folder, `${name}-node`);
    const startedMs = performance.now();
    let node: TestedCluster | undefined;
    try {
      if (this.#options.bootstrap === undefined) node = await this.#startNode(folder);
      await this.#runClient(prepared, node);
    } catch (error) {
      this.#failed(name, 'start of the node', error, join(folder, '1.log'));
    }
    await node?.stop();
    this.#report.progress(`${name}: done after ${((performance.now() - startedMs) / 1000).toFixed(0)} s`);
  }

  async #startNode(folder: string): Promise<TestedCluster> {
    this.#engine ??= this.#prepareEngine();
    const engine = await this.#engine;
    const places = await testedPlaces(Number(this.#options.brokers));
    return await TestedCluster.start(engine, folder, { places, security: this.#security });
  }

  async #prepareEngine(): Promise<Engine> {
    const { engine } = this.#options;
    if (engine === undefined) return odradekEngine();
    return engine === 'kafka'
      ? smallKafkaEngine(await javaClassPath(this.#workshop('kafka')))
      : commandEngine(engine);
  }

  async #runClient({ client, cases, command }: Prepared, node: TestedCluster | undefined): Promise<void> {
    const { name } = client;
    const runnable = cases.filter(each => node !== undefined || !each.startsWith('kill-9'));
    const prefix = `${name}-${Date.now().toString(36)}`;
    const logPath = join(this.#folder, `${name}.log`);
    const clientRun = {
      client: name,
      command,
      access: this.#accessOf(client, node),
      node,
      prefix,
      logPath,
      caseTimeoutMs: client.caseTimeoutMs,
      report: this.#report,
    };
    try {
      await runCases(clientRun, runnable);
    } catch (error) {
      this.#failed(name, 'the remaining cases', error, logPath);
    }
    for (const each of cases.filter(each => !runnable.includes(each))) {
      this.#report.skipped({ client: name, name: each, why: 'the node of --bootstrap is not killed' });
    }
  }

  #accessOf({ secured }: Client, node: TestedCluster | undefined) {
    if (this.#security === undefined) return { bootstrap: this.#options.bootstrap ?? node!.address };
    return this.#security.accessOf(this.#options.security as SecurityMode, node!, secured!.optionsOf);
  }

  async #prepare(client: Client, cases: number): Promise<Command | undefined> {
    const workshop = this.#workshop(client.name);
    try {
      return await client.prepare(workshop);
    } catch (error) {
      if (error instanceof MissingTool && !this.#options['require-all']) {
        this.#report.skipped({ client: client.name, name: `all ${cases} cases`, why: error.message });
      } else this.#failed(client.name, 'set-up', error, workshop.logPath);
      return undefined;
    }
  }

  #interrupted(): void {
    console.error(`Interrupted; logs in ${this.#folder}`);
    killAll();
    process.exit(130);
  }
}

const options = readOptions();
const selected = select(options);
const jobs = jobCount(options);
if (options.list) for (const { client, cases } of selected) console.log(`${client.name}: ${cases.join(' ')}`);
else await new Run(options).main(selected, jobs);
