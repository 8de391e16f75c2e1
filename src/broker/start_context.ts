import type { ApiHandler } from '../handlers/api_handler.ts';
import { API_TABLE } from '../handlers/api_table.ts';
import type { BrokerServices } from '../handlers/broker_services.ts';
import type { Uuid } from '../model/ids.ts';
import { Loggers } from '../model/loggers.ts';
import { randomUuid } from '../model/uuid.ts';
import { AuditLog } from '../security/audit.ts';
import { DynamicSettings } from '../settings/dynamic_settings.ts';
import type { BrokerOptions } from './broker_options.ts';
import type { ControllerHost } from './controller_host.ts';
import { LoopWatch } from './loop_watch.ts';
import type { NodeMembership } from './node_membership.ts';
import type { NodeMetadata } from './node_metadata.ts';
import type { NodeReplication } from './node_replication.ts';
import type { NodeStorage } from './node_storage.ts';

/** The parts that the stages of a start make, in their order. */
export interface NodeParts extends NodeStorage, NodeMetadata, NodeReplication, NodeMembership {
  readonly services: BrokerServices;
  readonly controllerHost: ControllerHost;
}

/** The options and parts that every stage of a node's start works with. */
export interface StartContext extends Pick<BrokerOptions, 'ports' | 'fatal' | 'missingData'> {
  readonly handlers: readonly ApiHandler[];
  readonly node: DynamicSettings;
  readonly loggers: Loggers;
  readonly audit: AuditLog;
  readonly loop: LoopWatch;
  /** New with each start of the process. */
  readonly incarnationId: Uuid;
  /**
   * The parts that exist by now. A stage gets the parts of earlier stages as arguments; its callbacks find those of
   * later stages here.
   */
  readonly started: { -readonly [Part in keyof NodeParts]?: NodeParts[Part] };
}

export function startContext(options: BrokerOptions): StartContext {
  const { configuration, fatal, handlers = API_TABLE, missingData, ports } = options;
  const { clock, logger, random } = ports;
  const loggers = ports.loggers ?? new Loggers(logger, 'TRACE');
  return {
    ports,
    fatal,
    missingData,
    handlers,
    node: new DynamicSettings(configuration),
    loggers,
    audit: new AuditLog({
      clock,
      logger: loggers.of('audit'),
      isVerbose: () => loggers.shows('audit', 'DEBUG'),
    }),
    loop: ports.loop ?? new LoopWatch({ clock, logger: loggers.of('broker'), busyMs: () => 0 }),
    incarnationId: randomUuid(random),
    started: {},
  };
}
