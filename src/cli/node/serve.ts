import fs from 'node:fs';
import process from 'node:process';
import { nodeFolderProblem } from '../../cluster/local_layout.ts';
import { exitProcess } from '../../io/exit_process.ts';
import { FileSink } from '../../io/file_sink.ts';
import { createNodeLogger, LOG_LEVELS, type LogLevel } from '../../io/node_logger.ts';
import { reserveResources } from '../../io/process_resources.ts';
import { startWatchdog } from '../../io/watchdog/watchdog.ts';
import { Failure, failed } from '../../model/failure.ts';
import { Loggers } from '../../model/loggers.ts';
import type { LogFields, Logger } from '../../model/ports.ts';
import { printableLines } from '../../model/printable.ts';
import { VERSION } from '../../model/version.ts';
import { wait } from '../../model/wait.ts';
import { LastingNode } from '../../node/lasting_node.ts';
import type { OdradekNode } from '../../node/odradek_node.ts';
import { formatHostPort } from '../../settings/address.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import type { Configuration } from '../../settings/configuration.ts';
import { openAccess } from '../../settings/open_access.ts';
import { asCalled } from '../program_name.ts';
import { checkLeftBrokers } from '../several_brokers/left_brokers.ts';
import { processTerminal } from '../terminal.ts';
import { DataNote, stateFolder } from './data_note.ts';
import { firstSteps } from './first_steps.ts';
import { notedHttpPort, noteHttpPort } from './http_port_note.ts';
import { announceInImage, isInImage } from './in_image.ts';
import { processPorts } from './process_ports.ts';
import { readConfiguration } from './read_configuration.ts';
import type { ServeOptions } from './serve_options.ts';

/** This file exists only in a checkout of the project. */
const EXAMPLE = 'examples/hello.js';

/** A ready node waits this long before it keeps its compiled code, so that the code for its first clients is part of it. */
const FIRST_CLIENTS_MS = 200;
/** A blocked node keeps its connections this much longer than its session lasts. Others lead its partitions by then. */
const BLOCKED_GRACE_MS = 2_000;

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
  const outcome = await configureAndRun(options, options.logLevel);
  if (typeof outcome === 'number') return outcome;
  for (const { message } of outcome) await complain(message);
  return FAILED;
}

/** @returns the exit code, or the problems of the configuration */
async function configureAndRun(
  options: ServeOptions,
  level: LogLevel,
): Promise<number | readonly { readonly message: string }[]> {
  const read = readConfiguration(options, process.env);
  if (Array.isArray(read)) return read;
  const configuration = read as Configuration;
  const { settings, warnings } = configuration;
  if (options.oneOfSeveral === true) return await run(configuration, options, level);
  const unfit = settings.logDirs.map(nodeFolderProblem).find(problem => problem !== undefined);
  if (unfit !== undefined) return [{ message: unfit }];
  const left = checkLeftBrokers(settings);
  if (failed(left)) return [left];
  if (settings.numBrokers > 1) {
    const { serveSeveral } = await import('../several_brokers/serve_several.ts');
    return await serveSeveral(options, configuration, left);
  }
  return await run({ ...configuration, warnings: [...warnings, ...left] }, options, level);
}

/** Runs the node from its first log line to its end. @returns the exit code */
async function run(configuration: Configuration, options: ServeOptions, level: LogLevel): Promise<number> {
  const { settings, warnings } = configuration;
  const own = options.oneOfSeveral === true ? { brokerId: settings.nodeId } : undefined;
  const refuse = ({ message }: Failure) => complain(message, own).then(() => FAILED);
  const loggers = await openLoggers(settings, level, own);
  if (failed(loggers)) return await refuse(loggers);
  const logger = loggers.of('broker');
  crashOnSurprise(logger);
  reserveResources(logger);
  for (const text of [...warnings, ...openAccess(settings)]) logger.warn(text);
  const ending = new Ending();
  if (options.untilStdinEnds === true) process.stdin.on('close', () => ending.end(OK)).resume();
  logger.info('Odradek starts', { version: VERSION, nodeId: settings.nodeId, logDirs: settings.logDirs });
  const state = settings.roles.includes('controller') ? stateFolder(process.env) : undefined;
  const dataNote = state === undefined ? undefined : new DataNote(state, settings.metadataLogDir);
  const missing = settings.emptyLogDirs === 'accept' ? undefined : dataNote?.check();
  // If there are other voters, they may still have the data.
  if (missing !== undefined && settings.quorumVoters.length === 1) return await refuse(missing);
  const ports = processPorts(configuration, loggers);
  const lasting = new LastingNode({
    configuration,
    ports,
    missingData: missing,
    fatal: failure => {
      logger.error('This node stops after a fatal error', { error: failure.message });
      ending.end(FAILED);
    },
  });
  // A signal also ends a node that still waits for others to form a cluster.
  const started = await Promise.race([lasting.start(), ending.code]);
  if (started !== undefined) {
    await lasting.stop();
    return failed(started) ? await refuse(started) : started;
  }
  const node = lasting.current;
  announce(node);
  if (isInImage(process.env)) announceInImage(node, logger);
  watchForBlocks(lasting, settings, logger);
  dataNote?.write();
  rememberHttpPort(node, configuration);
  if (options.hints === true) printHints(node, settings);
  if (options.keepCode !== undefined) {
    await Promise.race([wait(ports.clock, FIRST_CLIENTS_MS), ending.code]);
    options.keepCode();
  }
  const code = await ending.code;
  logger.info('Odradek ends');
  await lasting.stop();
  return code;
}

function watchForBlocks(node: LastingNode, settings: BrokerSettings, logger: Logger): void {
  startWatchdog({
    logger,
    timeoutMs: settings.brokerSessionTimeoutMs + BLOCKED_GRACE_MS,
    ports: () => {
      const { broker } = node.current;
      return node.isServing && broker.image.cluster.brokers.size > 1
        ? broker.listeners.map(({ port }) => port)
        : [];
    },
  });
}

/** @param own fields for every line */
async function openLoggers(
  { auditLogFile }: BrokerSettings,
  level: LogLevel,
  own: LogFields | undefined,
): Promise<Loggers | Failure> {
  const sink = auditLogFile === undefined ? undefined : FileSink.open(auditLogFile);
  if (failed(sink)) return new Failure(sink.code, `audit.log.file: ${sink.message}`);
  return new Loggers(
    namedLogger(await createNodeLogger({ level: 'debug' }), own),
    LOGGER_LEVEL[level],
    sink === undefined
      ? {}
      : { audit: namedLogger(await createNodeLogger({ level: 'debug', pretty: false, sink }), own) },
  );
}

/** Notes the HTTP port that the node has chosen itself, for its next start. */
function rememberHttpPort(
  { httpAddresses: [served] }: OdradekNode,
  { properties, settings }: Configuration,
): void {
  if (served === undefined || properties.has('http.listeners')) return;
  if (served.port !== notedHttpPort(settings.metadataLogDir))
    noteHttpPort(settings.metadataLogDir, served.port);
}

function printHints(
  { broker: { listeners }, httpAddresses: http }: OdradekNode,
  { logDirs }: BrokerSettings,
): void {
  const example = fs.existsSync(EXAMPLE) ? EXAMPLE : undefined;
  const { program } = processTerminal();
  process.stdout.write(firstSteps({ listeners, http, logDirs, example, program }));
}

const isLogLevel = (text: string): text is LogLevel => (LOG_LEVELS as readonly string[]).includes(text);

/** Reports why the node does not start: as text on a terminal, and otherwise as a line of the log. */
async function complain(text: string, fields?: LogFields): Promise<void> {
  const message = asCalled(text, processTerminal().program);
  if (process.stderr.isTTY && fields === undefined)
    process.stderr.write(`odradek: ${printableLines(message)}\n`);
  else (await createNodeLogger({ level: 'error' })).error(message, fields);
}

/** Adds the fields to every line. */
const namedLogger = (logger: Logger, fields: LogFields | undefined): Logger =>
  fields === undefined ? logger : logger.with(fields);

/** Prints a line of JSON for the program that has started this one, when the node is ready. */
function announce({ broker, httpAddresses }: OdradekNode): void {
  const listeners = Object.fromEntries(
    broker.listeners.map(({ name, ...place }) => [name, formatHostPort(place)]),
  );
  const ready = {
    event: 'ready',
    nodeId: broker.nodeId,
    listeners,
    http: httpAddresses.map(formatHostPort),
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
        process.once(signal, () => exitProcess(FAILED));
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
      exitProcess(FAILED);
    });
  }
}
