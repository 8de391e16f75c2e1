import fs from 'node:fs';
import { performance } from 'node:perf_hooks';
import process from 'node:process';
import { Broker } from '../broker/broker.ts';
import { LoopWatch } from '../broker/loop_watch.ts';
import { nodeFolderProblem } from '../cluster/local_layout.ts';
import { isInUse } from '../cluster/running_cluster.ts';
import type { HttpServer } from '../console/http_server.ts';
import { blockedTimeMs } from '../io/blocked_time.ts';
import { FileSink } from '../io/file_sink.ts';
import { NodeAlertTransport } from '../io/node_alert_transport.ts';
import { NodeBatchThread } from '../io/node_batch_thread.ts';
import { NodeClock } from '../io/node_clock.ts';
import { NodeDisk } from '../io/node_disk.ts';
import { createNodeLogger, LOG_LEVELS, type LogLevel } from '../io/node_logger.ts';
import { NodeNetwork } from '../io/node_network.ts';
import { NodeProcess } from '../io/node_process.ts';
import { NodeRandom } from '../io/node_random.ts';
import { NodeWeb } from '../io/node_web.ts';
import { reserveResources } from '../io/process_resources.ts';
import { failed } from '../model/failure.ts';
import { Loggers } from '../model/loggers.ts';
import type { LogFields, Logger } from '../model/ports.ts';
import { VERSION } from '../model/version.ts';
import { wait } from '../model/wait.ts';
import { UserRulesFile } from '../monitor/alerts/user_rules_file.ts';
import { Monitor } from '../monitor/monitor.ts';
import { LoginTokens } from '../security/oauth/login_tokens.ts';
import { formatHostPort } from '../settings/address.ts';
import type { Configuration } from '../settings/configuration.ts';
import { openAccess } from '../settings/open_access.ts';
import { listenerTls } from '../settings/tls_settings.ts';
import { DataNote, hasClusterData, stateFolder } from './data_note.ts';
import { firstSteps } from './first_steps.ts';
import { notedHttpPort, noteHttpPort } from './http_port_note.ts';
import { asCalled } from './program_name.ts';
import { readConfiguration } from './read_configuration.ts';
import { serveHttp } from './serve_http.ts';
import { checkLeftBrokers } from './several_brokers/left_brokers.ts';
import { processTerminal } from './terminal.ts';

export interface ServeOptions {
  /** The path of server.properties. */
  readonly config?: string;
  /** Settings as `key=value`. If a key is repeated, its last value counts. */
  readonly override: readonly string[];
  readonly logLevel: string;
  /** Whether to print commands to try next. */
  readonly hints?: boolean;
  /** Whether to shut down when standard input ends. */
  readonly untilStdinEnds?: boolean;
  /** Keeps the compiled code for later starts. Undefined if it is kept already. */
  readonly keepCode?: (() => void) | undefined;
  /** Whether this process is one of the brokers of num.brokers: it names itself in each line of the common log. */
  readonly oneOfSeveral?: boolean;
}

/** This file exists only in a checkout of the project. */
const EXAMPLE = 'examples/hello.js';

/** A ready node waits this long before it keeps its compiled code, so that the code for its first clients is part of it. */
const FIRST_CLIENTS_MS = 200;

const OK = 0;
const LOGGER_LEVEL = { debug: 'DEBUG', info: 'INFO', warn: 'WARN', error: 'ERROR' } as const;
const FAILED = 1;
const MISUSED = 2;

/**
 * Runs one node in this process until SIGTERM, SIGINT or a fatal error.
 * @returns the exit code
 */
export async function serve(options: ServeOptions): Promise<number> {
  if (!isLogLevel(options.logLevel)) {
    await complain(`--log-level must be one of ${LOG_LEVELS.join(', ')}, not "${options.logLevel}"`);
    return MISUSED;
  }
  const configuration = readConfiguration(options, process.env);
  if (Array.isArray(configuration)) {
    for (const { message } of configuration) await complain(message);
    return FAILED;
  }
  const { settings } = configuration as Configuration;
  const warnings = [...(configuration as Configuration).warnings];
  const own = options.oneOfSeveral === true ? { brokerId: settings.nodeId } : undefined;
  if (own === undefined) {
    const unfit = settings.logDirs.map(nodeFolderProblem).find(problem => problem !== undefined);
    if (unfit !== undefined) {
      await complain(unfit);
      return FAILED;
    }
    const left = checkLeftBrokers(settings);
    if (failed(left)) {
      await complain(left.message);
      return FAILED;
    }
    if (settings.numBrokers > 1) {
      const { serveSeveral } = await import('./several_brokers/serve_several.ts');
      const code = await serveSeveral(options, configuration as Configuration, left);
      if (typeof code === 'number') return code;
      for (const { message } of code) await complain(message);
      return FAILED;
    }
    warnings.push(...left);
  }
  const { auditLogFile } = settings;
  const sink = auditLogFile === undefined ? undefined : FileSink.open(auditLogFile);
  if (failed(sink)) {
    await complain(`audit.log.file: ${sink.message}`, own);
    return FAILED;
  }
  const loggers = new Loggers(
    namedLogger(await createNodeLogger({ level: 'debug' }), own),
    LOGGER_LEVEL[options.logLevel],
    sink === undefined
      ? {}
      : { audit: namedLogger(await createNodeLogger({ level: 'debug', pretty: false, sink }), own) },
  );
  const logger = loggers.of('broker');
  crashOnSurprise(logger);
  reserveResources(logger);
  for (const text of [...warnings, ...openAccess(settings)]) logger.warn(text);
  const ending = new Ending();
  if (options.untilStdinEnds === true) process.stdin.on('close', () => ending.end(OK)).resume();
  logger.info('Odradek starts', { version: VERSION, nodeId: settings.nodeId, logDirs: settings.logDirs });
  const unwatched = new NodeClock();
  const facts = new NodeProcess();
  const loop = new LoopWatch({
    clock: unwatched,
    logger,
    busyMs: () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1000 + blockedTimeMs();
    },
    idleMs: () => performance.nodeTiming.idleTime,
    ticked: lateMs => facts.timerFired(lateMs),
  });
  loop.start();
  const clock = loop.watched(unwatched);
  const disk = new NodeDisk();
  const random = new NodeRandom();
  const network = new NodeNetwork(logger);
  const web = new NodeWeb();
  const rulesFile = new UserRulesFile({ disk, clock, logger });
  const problem = rulesFile.open(settings.alertsRulesFile);
  if (problem !== undefined) {
    await complain(problem.message, own);
    return FAILED;
  }
  const state = settings.roles.includes('controller') ? stateFolder(process.env) : undefined;
  const dataNote = state === undefined ? undefined : new DataNote(state, settings.metadataLogDir);
  const missing = settings.emptyLogDirs === 'accept' ? undefined : dataNote?.check();
  // If there are other voters, they may still have the data.
  if (missing !== undefined && settings.quorumVoters.length === 1) {
    await complain(missing.message, own);
    return FAILED;
  }
  const monitor = new Monitor({
    clock,
    random,
    logger: loggers.of('monitor'),
    facts,
    syncTimes: disk.syncTimes,
    transport: new NodeAlertTransport(),
    rulesFile,
    isNewNode: !hasClusterData(settings.metadataLogDir),
  });
  monitor.start();
  const tokens = new LoginTokens({ clock, web });
  const httpEnding = new AbortController();
  const hasHttpSetting = (configuration as Configuration).properties.has('http.listeners');
  const lastHttpPort = hasHttpSetting ? undefined : notedHttpPort(settings.metadataLogDir);
  const http = await serveHttp({
    monitor,
    ports: { clock, random, network, tokens, logger: loggers.of('console').with({ part: 'console' }) },
    settings: () => settings,
    ending: httpEnding.signal,
    isConfigured: hasHttpSetting,
    lastPort: lastHttpPort,
    // As on SASL_SSL listeners, only a setting for this listener asks browsers for certificates.
    tls: listenerTls((configuration as Configuration).properties, {
      name: 'http',
      securityProtocol: 'SASL_SSL',
    }),
  });
  if (failed(http)) {
    const used = await usedDirectory(settings.logDirs);
    const text = `This node is running already: another process uses its log directory ${used}`;
    await complain(used === undefined ? http.message : text, own);
    return FAILED;
  }
  const broker = new Broker({
    configuration: configuration as Configuration,
    ports: {
      clock,
      random,
      network,
      disk,
      web,
      tokens,
      batchThread: new NodeBatchThread(),
      logger,
      loggers,
      loop,
    },
    missingData: missing,
    fatal: failure => {
      logger.error('This node stops after a fatal error', { error: failure.message });
      ending.end(FAILED);
    },
  });
  monitor.expect(() => broker.waitsFor);
  // A signal also ends a node that still waits for others to form a cluster.
  const started = await Promise.race([broker.start(), ending.code]);
  if (failed(started)) {
    await broker.stop();
    await complain(started.message, own);
    return FAILED;
  }
  if (started !== undefined) {
    await broker.stop();
    return started;
  }
  announce(broker, http);
  monitor.attach(() => broker.parts);
  dataNote?.write();
  const [served] = http.addresses;
  if (!hasHttpSetting && served !== undefined && served.port !== lastHttpPort)
    noteHttpPort(settings.metadataLogDir, served.port);
  if (options.hints === true) {
    const { listeners } = broker;
    const example = fs.existsSync(EXAMPLE) ? EXAMPLE : undefined;
    const { program } = processTerminal();
    const steps = { listeners, http: http.addresses, logDirs: settings.logDirs, example, program };
    process.stdout.write(firstSteps(steps));
  }
  if (options.keepCode !== undefined) {
    await Promise.race([wait(clock, FIRST_CLIENTS_MS), ending.code]);
    options.keepCode();
  }
  const code = await ending.code;
  logger.info('Odradek ends');
  await broker.stop();
  monitor.stop();
  httpEnding.abort();
  await http.close();
  return code;
}

async function usedDirectory(logDirs: readonly string[]): Promise<string | undefined> {
  for (const directory of logDirs) if (await isInUse(directory)) return directory;
  return undefined;
}

const isLogLevel = (text: string): text is LogLevel => (LOG_LEVELS as readonly string[]).includes(text);

/** Reports why the node does not start: as text on a terminal, and otherwise as a line of the log. */
async function complain(text: string, fields?: LogFields): Promise<void> {
  const message = asCalled(text, processTerminal().program);
  if (process.stderr.isTTY && fields === undefined) process.stderr.write(`odradek: ${message}\n`);
  else (await createNodeLogger({ level: 'error' })).error(message, fields);
}

/** Adds the fields to every line. */
const namedLogger = (logger: Logger, fields: LogFields | undefined): Logger =>
  fields === undefined ? logger : logger.with(fields);

/** Prints a line of JSON for the program that has started this one, when the node is ready. */
function announce(broker: Broker, http: HttpServer): void {
  const listeners = Object.fromEntries(
    broker.listeners.map(({ name, ...place }) => [name, formatHostPort(place)]),
  );
  const ready = {
    event: 'ready',
    nodeId: broker.nodeId,
    listeners,
    http: http.addresses.map(formatHostPort),
  };
  process.stdout.write(`${JSON.stringify(ready)}\n`);
}

/** Decides when the process ends, and with which exit code. */
class Ending {
  readonly code: Promise<number>;
  #resolve: (code: number) => void = () => {};

  constructor() {
    this.code = new Promise(resolve => {
      this.#resolve = resolve;
    });
    for (const signal of ['SIGTERM', 'SIGINT'] as const) {
      process.once(signal, () => {
        this.end(OK);
        // A second signal ends the process at once.
        process.once(signal, () => process.exit(FAILED));
      });
    }
  }

  end(code: number): void {
    this.#resolve(code);
  }
}

/** Ends the process after an unexpected error, because its state may be wrong. */
function crashOnSurprise(logger: Logger): void {
  for (const event of ['uncaughtException', 'unhandledRejection'] as const) {
    process.on(event, (error: unknown) => {
      logger.error('Unexpected error: this node ends', { error });
      process.exit(FAILED);
    });
  }
}
