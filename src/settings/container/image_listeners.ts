/* Listeners and voters in a container, whose loopback interface nobody else reaches. */

import { parseListenerAddress, parseQuorumVoter } from '../address.ts';
import { splitList } from '../setting.ts';
import type { ImageContext } from './image_context.ts';

const VOTERS = 'controller.quorum.voters';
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

/** Listens on all interfaces, at the advertised ports. @param isAlone whether the node is its own quorum */
export function addListeners(context: ImageContext, isAlone: boolean): void {
  context.setDefault('http.listeners', 'http://:9080');
  if (context.setting('listeners') !== undefined) return;
  // This address works for `docker run -p 9092:9092`.
  if (isAlone) context.setDefault('advertised.listeners', 'PLAINTEXT://localhost:9092');
  const roles = context.list('process.roles', 'broker,controller');
  const advertised = context.list('advertised.listeners').flatMap(text => parseListenerAddress(text) ?? []);
  const ports = new Map(advertised.map(({ name, port }) => [name, port]));
  if (ports.size === 0 && roles.includes('broker')) ports.set('PLAINTEXT', 9092);
  const [controller = 'CONTROLLER'] = context.controllerListeners;
  if (!isAlone && roles.includes('controller') && !ports.has(controller)) {
    const voters = context.list(VOTERS).map(parseQuorumVoter);
    ports.set(controller, voters.find(voter => voter?.nodeId === nodeIdOf(context))?.port ?? CONTROLLER_PORT);
  }
  context.setDefault('listeners', Array.from(ports, ([name, port]) => `${name}://:${port}`).join());
}
