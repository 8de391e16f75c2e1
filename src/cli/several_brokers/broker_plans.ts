import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import {
  formatHostPort,
  formatHttpAddress,
  type HostPort,
  type ListenerAddress,
} from '../../settings/address.ts';
import type { Configuration } from '../../settings/configuration.ts';

/*
 * The settings of the brokers that one server.properties starts (num.brokers). The first is the node of the file, with
 * its id, ports, directories and roles. Each further one is only a broker. Its id and ports are higher by STEP than
 * those of the one before, and its directories are below the configured ones.
 */

/**
 * The distance between the ids and between the ports of two brokers. Machines whose ids are below it never get the same
 * broker ids, and the listeners of a node are usually closer together.
 */
const STEP = 1_000;
const MAX_PORT = 65_535;
/**
 * Folder in each log directory of the first broker for the directories of the others. It is no name of a partition's
 * directory, so brokers leave it alone.
 */
export const FURTHER_BROKERS = 'brokers';

export interface BrokerPlan {
  readonly id: number;
  /** Settings that take precedence over the file, as `key=value`. */
  readonly overrides: readonly string[];
}

/** @returns a failure (INVALID_CONFIG) if the settings are not possible for several brokers */
export function planBrokers(configuration: Configuration): readonly BrokerPlan[] | Failure {
  const { settings, properties } = configuration;
  const { nodeId, numBrokers } = settings;
  const problem = unsuitable(configuration);
  if (problem !== undefined) return invalid(`num.brokers=${numBrokers}: ${problem}`);
  const machine = properties.has('broker.machine') ? [] : [`broker.machine=node-${nodeId}`];
  return Array.from({ length: numBrokers }, (_, index) => ({
    id: idAt(nodeId, index),
    overrides: [...machine, ...(index === 0 ? [] : furtherBroker(configuration, index))],
  }));
}

export const idAt = (firstId: number, index: number): number => firstId + index * STEP;

/** The value of num.brokers with which the broker is started; undefined if none starts it. */
export function countWith(id: number, firstId: number): number | undefined {
  const index = (id - firstId) / STEP;
  return Number.isInteger(index) && index > 0 ? index + 1 : undefined;
}

function furtherBroker({ settings, values, properties }: Configuration, index: number): string[] {
  const id = idAt(settings.nodeId, index);
  const below = (directory: string) => `${directory}/${FURTHER_BROKERS}/${id}`;
  const cordoned = values['cordoned.log.dirs'];
  const shifted = <Address extends HostPort>(address: Address): Address => ({
    ...address,
    port: address.port === 0 ? 0 : address.port + index * STEP,
  });
  const ofBroker = (addresses: readonly ListenerAddress[]) =>
    addresses
      .filter(({ name }) => !settings.controllerListenerNames.includes(name))
      .map(address => `${address.name}://${formatHostPort(shifted(address))}`)
      .join();
  const advertised = values['advertised.listeners'];
  return [
    `node.id=${id}`,
    // It may be set beside node.id, and must not differ.
    `broker.id=${id}`,
    'process.roles=broker',
    // A node alone has no voters in its file.
    ...(settings.quorumVoters.length === 0
      ? []
      : [
          `controller.quorum.voters=${settings.quorumVoters.map(voter => `${voter.nodeId}@${formatHostPort(voter)}`).join()}`,
        ]),
    `controller.listener.names=${settings.controllerListenerNames[0]}`,
    'controller.quorum.auto.join.enable=false',
    `listeners=${ofBroker(values.listeners)}`,
    ...(advertised === undefined ? [] : [`advertised.listeners=${ofBroker(advertised)}`]),
    `http.listeners=${settings.httpListeners.map(address => formatHttpAddress(shifted(address))).join()}`,
    `schema.registry.listeners=${settings.schemaRegistryListeners.map(address => formatHttpAddress(shifted(address))).join()}`,
    `log.dirs=${settings.logDirs.map(below).join()}`,
    ...(properties.has('metadata.log.dir') ? [`metadata.log.dir=${below(settings.metadataLogDir)}`] : []),
    ...(cordoned.length === 0 || cordoned.includes('*')
      ? []
      : [`cordoned.log.dirs=${cordoned.map(below).join()}`]),
  ];
}

/** The reason why several brokers can't have these settings; undefined if they can. */
function unsuitable({ settings, values }: Configuration): string | undefined {
  const { controllerListenerNames, httpListeners, numBrokers, roles } = settings;
  if (!roles.includes('broker')) return 'process.roles has no broker';
  const { listeners } = values;
  const ofController = listeners.filter(({ name }) => controllerListenerNames.includes(name));
  const free = ofController.find(({ port }) => port === 0);
  if (free !== undefined) {
    return `the other brokers can't find the controller, because the listener ${free.name} has port 0. Give it a port`;
  }
  const ofBroker = listeners.filter(address => !ofController.includes(address));
  const advertised = (values['advertised.listeners'] ?? []).filter(
    ({ name }) => !controllerListenerNames.includes(name),
  );
  const further = Array.from({ length: numBrokers - 1 }, (_, at) => (at + 1) * STEP);
  const bound = [...ofBroker, ...httpListeners, ...settings.schemaRegistryListeners].filter(
    ({ port }) => port !== 0,
  );
  const highest = Math.max(...[...bound, ...advertised].map(({ port }) => port)) + (numBrokers - 1) * STEP;
  if (highest > MAX_PORT) {
    return `the last broker would need port ${highest}, and the highest is ${MAX_PORT}. Choose lower ports`;
  }
  const taken = new Set([...ofController, ...bound].map(({ port }) => port));
  for (const more of further) {
    for (const { port } of bound) {
      if (taken.has(port + more)) {
        return `two brokers would need port ${port + more}, because each one's ports are ${STEP} above those of the one before. Choose ports that are closer together`;
      }
    }
    for (const { port } of bound) taken.add(port + more);
  }
  return undefined;
}

const invalid = (text: string) => new Failure(Errors.INVALID_CONFIG, text);
