import { performance } from 'node:perf_hooks';
import process from 'node:process';
import { LoopWatch } from '../../broker/loop_watch.ts';
import { isInUse } from '../../cluster/running_cluster.ts';
import { blockedTimeMs } from '../../io/blocked_time.ts';
import { memoryLimits } from '../../io/memory_limits.ts';
import { NodeAlertTransport } from '../../io/node_alert_transport.ts';
import { NodeBatchThread } from '../../io/node_batch_thread.ts';
import { NodeClock } from '../../io/node_clock.ts';
import { NodeDisk } from '../../io/node_disk.ts';
import { NodeNetwork } from '../../io/node_network.ts';
import { NodeProcess } from '../../io/node_process.ts';
import { NodeRandom } from '../../io/node_random.ts';
import { NodeWeb } from '../../io/node_web.ts';
import { NODE_STORES } from '../../io/stores/node_stores.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Loggers } from '../../model/loggers.ts';
import type { Logger } from '../../model/ports.ts';
import type { Listen, NodePorts } from '../../node/odradek_node.ts';
import { SchemaProcess } from '../../schema/schema_process.ts';
import type { Configuration } from '../../settings/configuration.ts';
import { notedHttpPort } from './http_port_note.ts';
import { serveHttp } from './serve_http.ts';

/** The real ports of a node that has this process to itself. Starts the watch over the event loop. */
export function processPorts(configuration: Configuration, loggers: Loggers): NodePorts {
  const logger = loggers.of('broker');
  const unwatched = new NodeClock();
  const memory = memoryLimits(configuration.settings.numBrokers);
  const facts = new NodeProcess(memory);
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
  const disk = new NodeDisk();
  return {
    clock: loop.watched(unwatched),
    random: new NodeRandom(),
    network: new NodeNetwork(logger),
    disk,
    syncTimes: disk.syncTimes,
    web: new NodeWeb(),
    stores: NODE_STORES,
    batchThread: new NodeBatchThread(),
    alertTransport: new NodeAlertTransport(),
    listenHttp: httpPort(configuration, loggers.of('console').with({ part: 'console' })),
    listenRegistry: (loadApp, tls) =>
      serveHttp({
        addresses: configuration.settings.schemaRegistryListeners,
        setting: 'schema.registry.listeners',
        isConfigured: true,
        loadApp,
        logger,
        tls,
      }),
    schemaJudge: clock => new SchemaProcess({ clock }),
    facts,
    memory,
    loggers,
    loop,
  };
}

function httpPort({ properties, settings }: Configuration, logger: Logger): Listen {
  return async (loadApp, tls) => {
    const isConfigured = properties.has('http.listeners');
    const lastPort = isConfigured ? undefined : notedHttpPort(settings.metadataLogDir);
    const http = await serveHttp({
      addresses: settings.httpListeners,
      isConfigured,
      lastPort,
      loadApp,
      logger,
      tls,
    });
    if (!failed(http)) return http;
    for (const directory of settings.logDirs) {
      if (!(await isInUse(directory))) continue;
      return new Failure(
        http.code,
        `This node is running already: another process uses its log directory ${directory}`,
      );
    }
    return http;
  };
}
