import { LISTENER_SETTINGS } from './known_keys.ts';
import { BROKER_SETTINGS } from './tables.ts';
import { type Properties, readValues } from './values.ts';

const PROTOCOLS = 'listener.security.protocol.map';
const SETTINGS = {
  [PROTOCOLS]: BROKER_SETTINGS[PROTOCOLS],
  listeners: BROKER_SETTINGS.listeners,
  'inter.broker.listener.name': BROKER_SETTINGS['inter.broker.listener.name'],
  'security.inter.broker.protocol': BROKER_SETTINGS['security.inter.broker.protocol'],
  'sasl.mechanism.inter.broker.protocol': BROKER_SETTINGS['sasl.mechanism.inter.broker.protocol'],
};

/**
 * The security settings of a controller listener that the node adds by itself. They are those of the inter-broker
 * listener, so that it admits nobody whom the user's settings keep out.
 * @param properties the settings without that listener
 */
export function ownControllerSecurity(properties: Properties, controller: string): Properties {
  const { problems, values } = readValues(SETTINGS, properties);
  const protocols = values[PROTOCOLS];
  const isDefault = !properties.has(PROTOCOLS) && values.listeners.every(({ name }) => name === 'PLAINTEXT');
  if (problems.length > 0 || isDefault || protocols.has(controller.toUpperCase())) return new Map();
  const model = values['inter.broker.listener.name'] ?? values['security.inter.broker.protocol'];
  const protocol = protocols.get(model.toUpperCase());
  if (protocol === undefined) return new Map();
  const pairs = [...protocols, [controller, protocol]];
  const added = new Map([[PROTOCOLS, pairs.map(pair => pair.join(':')).join()]]);
  const addDefault = (key: string, value: string) => added.set(key, properties.get(key) ?? value);
  if (protocol.startsWith('SASL_'))
    addDefault('sasl.mechanism.controller.protocol', values['sasl.mechanism.inter.broker.protocol']);
  const prefix = `listener.name.${model.toLowerCase()}.`;
  for (const [key, value] of properties) {
    const name = key.slice(prefix.length);
    if (key.startsWith(prefix) && !LISTENER_SETTINGS.has(name))
      addDefault(`listener.name.${controller.toLowerCase()}.${name}`, value);
  }
  return added;
}
