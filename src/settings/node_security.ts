/* The security of the connections that a node opens to others. The rules are Kafka's. */

import { Errors } from '../model/error_codes.ts';
import { failed } from '../model/failure.ts';
import { type ClientSecurity, NO_SECURITY, type SaslLogin, type SaslMechanism } from '../model/security.ts';
import { clientLogin } from './client_login.ts';
import { ALLOWED_URLS } from './identity_address.ts';
import type { NodeSecurity } from './listener_security.ts';
import { listenerValue } from './listener_value.ts';
import type { BROKER_SETTINGS, Values } from './tables.ts';
import { listenerTls, type TlsListener, usesTls } from './tls_settings.ts';
import type { Problem, Properties } from './values.ts';

interface NodeSecuritySources {
  readonly values: Values<typeof BROKER_SETTINGS>;
  readonly properties: Properties;
  /** The inter-broker listener of all brokers; undefined if the settings don't name one. */
  readonly ofBrokers: TlsListener | undefined;
  /** The first listener of all controllers. */
  readonly ofControllers: TlsListener | undefined;
}

const MECHANISMS = {
  brokers: 'sasl.mechanism.inter.broker.protocol',
  controllers: 'sasl.mechanism.controller.protocol',
} as const;
const JAAS = 'sasl.jaas.config';
const ENABLED = 'sasl.enabled.mechanisms';

type Peers = keyof typeof MECHANISMS;

/** Combines the settings with which a node connects to brokers and controllers. */
export function resolveNodeSecurity(
  sources: NodeSecuritySources,
): NodeSecurity & { readonly problems: readonly Problem[] } {
  const { ofBrokers, ofControllers, values } = sources;
  const problems: Problem[] = [];
  const security = (peers: Peers, listener: TlsListener | undefined): ClientSecurity => {
    if (listener === undefined || listener.securityProtocol === 'PLAINTEXT') return NO_SECURITY;
    const { name, securityProtocol } = listener;
    const login = securityProtocol === 'SSL' ? undefined : loginTo(peers, name, sources);
    if (login !== undefined && 'keys' in login) problems.push(login);
    return {
      tls: usesTls(securityProtocol) ? listenerTls(sources.properties, listener) : undefined,
      sasl: login !== undefined && 'keys' in login ? undefined : login,
    };
  };
  const interBrokerSecurity = security('brokers', ofBrokers);
  // A controller works without its connections to brokers: it only reads the usage of their disks over these.
  if (!values['process.roles'].includes('broker')) problems.length = 0;
  return { interBrokerSecurity, controllerSecurity: security('controllers', ofControllers), problems };
}

function loginTo(
  peers: Peers,
  listener: string,
  { properties, values }: NodeSecuritySources,
): SaslLogin | Problem {
  const key = MECHANISMS[peers];
  const mechanism = values[key];
  const enabled = listenerValue({ values, properties, listener }, ENABLED);
  const isOwn = values.listeners.some(({ name }) => name === listener);
  if (isOwn && !enabled.value.includes(mechanism)) {
    return {
      keys: [key, enabled.key],
      text: `${peers} log in to each other at the listener ${listener} with ${key}=${mechanism}, which is not in ${enabled.key}=${enabled.value.join(',')}: set both to the same mechanism`,
    };
  }
  if (peers === 'controllers' && mechanism.startsWith('SCRAM-') && !hasOneVoter(values)) {
    return {
      keys: [key],
      text: `${key}=${mechanism} does not work: the users of SCRAM are in the metadata, which controllers can read only after they have logged in to each other. Use PLAIN, or the protocol SSL with certificates`,
    };
  }
  const scope = { values, properties, listener, mechanism: mechanism as SaslMechanism };
  const jaas = listenerValue(scope, JAAS);
  const login = clientLogin({
    mechanism,
    jaasConfig: jaas.value,
    allowedUrls: listenerValue(scope, ALLOWED_URLS).value,
    textOf: name => listenerValue(scope, name).value,
  });
  if (!failed(login)) return login;
  if (login.code === Errors.UNSUPPORTED_SASL_MECHANISM)
    return { keys: [key], text: `${key} is ${mechanism}, but ${login.message}` };
  const own = `listener.name.${listener.toLowerCase()}.${mechanism.toLowerCase()}.${JAAS}`;
  return {
    keys: [jaas.value === undefined ? own : jaas.key],
    text: `this node can not log in to ${peers} at the listener ${listener}. Set ${own}: ${login.message}`,
  };
}

function hasOneVoter(values: NodeSecuritySources['values']): boolean {
  return values['controller.quorum.voters'].length === 1;
}
