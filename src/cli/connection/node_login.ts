import { type Failure, failed } from '../../model/failure.ts';
import { Misuse } from '../exit_codes.ts';
import { readNodeConfiguration } from '../node/read_configuration.ts';
import { type ClientSettings, defaultClientSettings } from './client_settings.ts';

/** The client settings with which a command connects to a broker as other brokers do, from its server.properties. */
export function nodeClientSettings(config: string, environment: NodeJS.ProcessEnv): ClientSettings | Failure {
  const configuration = readNodeConfiguration({ config, override: [] }, environment);
  if (failed(configuration)) return configuration;
  const { advertisedListeners, interBrokerListenerName, interBrokerSecurity } = configuration.settings;
  const listener = advertisedListeners.find(({ name }) => name === interBrokerListenerName);
  if (listener === undefined)
    return new Misuse(`${config} has no inter-broker listener: run the command on a broker`);
  const { host, port } = listener;
  return { ...defaultClientSettings(), bootstrapServers: [{ host, port }], security: interBrokerSecurity };
}
