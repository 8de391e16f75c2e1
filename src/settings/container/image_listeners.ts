/* Listeners and voters in a container, whose loopback interface nobody else reaches. */

import { parseListenerAddress, parseQuorumVoter } from '../address.ts';
import { splitList } from '../setting.ts';
import type { ImageContext } from './image_context.ts';

const VOTERS = 'controller.quorum.voters';
const CLIENT_PORT = 9092;
const CONTROLLER_PORT = 9093;

const nodeIdOf = (context: ImageContext) =>
  Number(context.setting('node.id') ?? context.setting('broker.id') ?? 1);

/** Bitnami's list of the first voters. Their directory ids are not needed: new nodes tell each other their own. */
export function addInitialControllers(context: ImageContext): void {
  const variable = 'KAFKA_INITIAL_CONTROLLERS';
  const text = context.setting(VOTERS) === undefined ? context.variable(variable) : undefined;
  if (text === undefined) return;
  const voters = splitList(text).map(entry => entry.replace(/(:\d+):[\w-]+$/, '$1'));
  if (voters.some(voter => parseQuorumVoter(voter) === undefined)) {
    context.problems.push(`${variable}=${text} is not allowed: it must be a list of id@host:port:directory`);
  } else if (voters.some(voter => parseQuorumVoter(voter)?.nodeId === nodeIdOf(context))) {
    context.setDefault(VOTERS, voters.join(), variable);
  } else {
    const addresses = voters.map(voter => voter.split('@')[1]);
    context.setDefault('controller.quorum.bootstrap.servers', addresses.join(), variable);
  }
}

/** The host names and ports that Kafka had before `listeners`, as in the files for wurstmeister's image. */
export function addOldAddresses(context: ImageContext): void {
  if (context.setting('advertised.listeners') !== undefined) return;
  // With other listeners, these variables would not say which one they mean.
  const listeners = context.list('listeners').map(parseListenerAddress);
  if (listeners.some(listener => listener?.name !== 'PLAINTEXT')) return;
  const [own] = listeners;
  // Kubernetes sets KAFKA_PORT=tcp://… for a service named kafka.
  const portIn = (variable: string) => {
    const text = context.variable(variable);
    return text?.startsWith('tcp://') ? undefined : text;
  };
  const address = (host: string, port: string) =>
    `PLAINTEXT://${host.includes(':') ? `[${host}]` : host}:${port}`;
  const host = own === undefined ? context.variable('KAFKA_HOST_NAME') : own.host;
  const port = own === undefined ? portIn('KAFKA_PORT') : String(own.port);
  const advertisedHost = context.variable('KAFKA_ADVERTISED_HOST_NAME');
  const advertisedPort = portIn('KAFKA_ADVERTISED_PORT');
  const isBound = own === undefined && (host ?? port) !== undefined;
  if (!isBound && (advertisedHost ?? advertisedPort) === undefined) return;
  const ownPort = port ?? String(CLIENT_PORT);
  context.setDefault('listeners', address(host ?? '', ownPort), 'KAFKA_HOST_NAME and KAFKA_PORT');
  const reachable = host === undefined || ['', '0.0.0.0', '::'].includes(host) ? 'localhost' : host;
  context.setDefault(
    'advertised.listeners',
    address(advertisedHost ?? reachable, advertisedPort ?? ownPort),
    'KAFKA_ADVERTISED_HOST_NAME and KAFKA_ADVERTISED_PORT',
  );
}

/** Listens on all interfaces, at the advertised ports. @param isAlone whether the node is its own quorum */
export function addListeners(context: ImageContext, isAlone: boolean): void {
  context.setDefault('http.listeners', 'http://:9080');
  if (context.setting('listeners') !== undefined) return;
  // This address works for `docker run -p 9092:9092`.
  if (isAlone) context.setDefault('advertised.listeners', 'PLAINTEXT://localhost:9092');
  const roles = context.list('process.roles', 'broker,controller');
  const advertised = context.list('advertised.listeners').flatMap(text => parseListenerAddress(text) ?? []);
  const ports = new Map(advertised.map(({ name, port }) => [name, port]));
  if (ports.size === 0 && roles.includes('broker')) ports.set('PLAINTEXT', CLIENT_PORT);
  const [controller = 'CONTROLLER'] = context.controllerListeners;
  if (!isAlone && roles.includes('controller') && !ports.has(controller)) {
    const voters = context.list(VOTERS).map(parseQuorumVoter);
    ports.set(controller, voters.find(voter => voter?.nodeId === nodeIdOf(context))?.port ?? CONTROLLER_PORT);
  }
  context.setDefault('listeners', Array.from(ports, ([name, port]) => `${name}://:${port}`).join());
}
