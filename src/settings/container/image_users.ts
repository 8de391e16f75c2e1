/* SASL users from the variables of Bitnami's image. Unlike there, no password has a default. */

import type { FirstUser } from '../first_admin.ts';
import { formatJaasConfig } from '../jaas.ts';
import type { ImageContext } from './image_context.ts';

const USERS = 'KAFKA_CLIENT_USERS';
const PASSWORDS = 'KAFKA_CLIENT_PASSWORDS';
const ENABLED = 'sasl.enabled.mechanisms';
const JAAS = 'sasl.jaas.config';
const BROKERS = { prefix: 'KAFKA_INTER_BROKER', user: 'user', key: 'sasl.mechanism.inter.broker.protocol' };
const CONTROLLERS = {
  prefix: 'KAFKA_CONTROLLER',
  user: 'controller_user',
  key: 'sasl.mechanism.controller.protocol',
};
const VARIABLES = [
  USERS,
  PASSWORDS,
  ...[BROKERS, CONTROLLERS].flatMap(({ prefix }) => [`${prefix}_USER`, `${prefix}_PASSWORD`]),
];

interface NodeLogin extends FirstUser {
  readonly mechanism: string;
}

const isScram = (mechanism: string) => mechanism.startsWith('SCRAM-');

/** Adds the JAAS entries of each SASL listener, and the SCRAM users of a new cluster. */
export function addUsers(context: ImageContext): void {
  if (!VARIABLES.some(variable => context.has(variable))) return;
  const listeners = context.listenersWith('SASL');
  // A controller creates the SCRAM users for the brokers' listeners, which it may not know.
  if (listeners.length === 0 && context.list('process.roles', 'broker').includes('broker')) return;
  context.setDefault(ENABLED, 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512');
  const clients = clientsOf(context);
  const scramUsers = context.list(ENABLED).some(isScram) ? [...clients] : [];
  for (const listener of listeners) {
    const prefix = `listener.name.${listener.toLowerCase()}.`;
    const isController = context.controllerListeners.includes(listener);
    const isForNodes = isController || listener === context.interBrokerListener;
    const own = isForNodes ? nodeLogin(context, isController ? CONTROLLERS : BROKERS, prefix) : undefined;
    if (own !== undefined && isScram(own.mechanism)) scramUsers.push(own);
    // SCRAM would let clients in at the controllers.
    if (isController) context.setDefault(prefix + ENABLED, own?.mechanism);
    const users = [...(isController ? [] : clients), ...(own === undefined ? [] : [own])];
    for (const mechanism of context.list(prefix + ENABLED, context.setting(ENABLED))) {
      if (hasJaas(context, prefix, mechanism)) continue;
      context.setDefault(
        `${prefix}${mechanism.toLowerCase()}.${JAAS}`,
        jaasEntry(mechanism, users, own),
        USERS,
      );
    }
  }
  if (scramUsers.length === 0) return;
  const passwords = new Map(scramUsers.map(({ name, password }) => [name, password]));
  context.setDefault('first.users', Array.from(passwords, user => user.join(':')).join('\n'), USERS);
}

function clientsOf(context: ImageContext): FirstUser[] {
  if (!context.has(USERS) && !context.has(PASSWORDS)) return [];
  const words = (text: string) => text.split(/[\s,;]+/).filter(word => word !== '');
  const names = words(context.variable(USERS) ?? 'user');
  const passwords = words(context.variable(PASSWORDS) ?? '');
  if (names.length === passwords.length) return names.map((name, at) => ({ name, password: passwords[at]! }));
  context.problems.push(
    `${PASSWORDS} must have one password for each name in ${USERS}: it has ${passwords.length} for ${names.length}`,
  );
  return [];
}

function nodeLogin(
  context: ImageContext,
  peers: typeof BROKERS,
  listenerPrefix: string,
): NodeLogin | undefined {
  const mechanism = context.setting(peers.key)?.trim() ?? 'PLAIN';
  if (mechanism === 'OAUTHBEARER' || hasJaas(context, listenerPrefix, mechanism)) return undefined;
  const variable = `${peers.prefix}_PASSWORD`;
  const password = context.variable(variable);
  if (password === undefined) {
    if (peers === CONTROLLERS || context.list('process.roles', 'broker').includes('broker'))
      context.problems.push(
        `Nodes authenticate to each other with SASL: set ${variable}, which has no default`,
      );
    return undefined;
  }
  context.setDefault(peers.key, mechanism);
  return { name: context.variable(`${peers.prefix}_USER`) ?? peers.user, password, mechanism };
}

function hasJaas(context: ImageContext, prefix: string, mechanism: string): boolean {
  const keys = [`${prefix}${mechanism.toLowerCase()}.${JAAS}`, prefix + JAAS, JAAS];
  return keys.some(key => context.setting(key) !== undefined);
}

function jaasEntry(mechanism: string, users: readonly FirstUser[], own?: FirstUser): string | undefined {
  const options = new Map<string, string>();
  if (own !== undefined) options.set('username', own.name).set('password', own.password);
  if (isScram(mechanism)) return formatJaasConfig({ module: 'SCRAM', options });
  if (mechanism !== 'PLAIN') return undefined;
  for (const { name, password } of users) options.set(`user_${name}`, password);
  return formatJaasConfig({ module: 'PLAIN', options });
}
