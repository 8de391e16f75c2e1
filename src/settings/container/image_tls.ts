/* Key stores and their passwords, as the images of Apache, Confluent and Bitnami find them. */

import type { ImageContext } from './image_context.ts';

const SECRETS = '/etc/kafka/secrets';
const SECRET_FILES = {
  KAFKA_SSL_KEYSTORE_FILENAME: 'ssl.keystore.location',
  KAFKA_SSL_TRUSTSTORE_FILENAME: 'ssl.truststore.location',
  KAFKA_SSL_KEY_CREDENTIALS: 'ssl.key.password',
  KAFKA_SSL_KEYSTORE_CREDENTIALS: 'ssl.keystore.password',
  KAFKA_SSL_TRUSTSTORE_CREDENTIALS: 'ssl.truststore.password',
};

/** @param folders the folders for settings, whose `certs` may have Bitnami's files */
export function addTls(context: ImageContext, folders: readonly string[]): void {
  const hasHttps = context.setting('http.listeners')?.includes('https:') === true;
  if (context.listenersWith('SSL').length === 0 && !hasHttps) return;
  for (const [variable, key] of Object.entries(SECRET_FILES)) {
    const name = context.setting(key) === undefined ? context.variable(variable) : undefined;
    if (name === undefined) continue;
    const path = `${SECRETS}/${name}`;
    context.setDefault(key, key.endsWith('.password') ? context.fileText(path, variable) : path, variable);
  }
  addBitnamiStores(context, folders);
}

function addBitnamiStores(context: ImageContext, folders: readonly string[]): void {
  const origin = 'KAFKA_TLS_TYPE';
  const find = (name: string) =>
    folders.map(folder => `${folder}/certs/${name}`).find(path => context.files.exists(path));
  if (!context.has(origin) && find('kafka.keystore.jks') === undefined) return;
  const type = (context.variable(origin) ?? 'JKS').toUpperCase();
  if (type !== 'JKS' && type !== 'PEM') {
    context.problems.push(`${origin}=${type} is not allowed: it must be JKS or PEM`);
    return;
  }
  const required = (name: string) => {
    const path = find(name);
    if (path === undefined)
      context.problems.push(`${origin}=${type} needs ${name}: mount it in /bitnami/kafka/config/certs`);
    return path;
  };
  const textOf = (name: string) => {
    const path = required(name);
    return path && context.fileText(path, origin);
  };
  const password = context.variable('KAFKA_CERTIFICATE_PASSWORD');
  context.setDefault('ssl.key.password', password);
  for (const store of ['keystore', 'truststore']) {
    context.setDefault(`ssl.${store}.type`, type, origin);
    if (type === 'JKS') context.setDefault(`ssl.${store}.password`, password);
  }
  if ((context.setting('ssl.keystore.location') ?? context.setting('ssl.keystore.key')) === undefined) {
    if (type === 'JKS') context.setDefault('ssl.keystore.location', required('kafka.keystore.jks'), origin);
    else {
      context.setDefault('ssl.keystore.key', textOf('kafka.keystore.key'), origin);
      context.setDefault('ssl.keystore.certificate.chain', textOf('kafka.keystore.pem'), origin);
    }
  }
  if (
    (context.setting('ssl.truststore.location') ?? context.setting('ssl.truststore.certificates')) ===
    undefined
  ) {
    const path =
      context.variable('KAFKA_TLS_TRUSTSTORE_FILE') ?? required(`kafka.truststore.${type.toLowerCase()}`);
    context.setDefault('ssl.truststore.location', path, origin);
  }
  const clientAuth = 'KAFKA_TLS_CLIENT_AUTH';
  context.setDefault('ssl.client.auth', context.variable(clientAuth) ?? 'required', clientAuth);
  for (const name of context.listenersWith('SSL')) {
    const variable = `KAFKA_TLS_${name}_CLIENT_AUTH`;
    context.setDefault(
      `listener.name.${name.toLowerCase()}.ssl.client.auth`,
      context.variable(variable),
      variable,
    );
  }
}
