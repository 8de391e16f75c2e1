import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { formatJaasConfig, type JaasLogin, parseJaasFile } from './jaas.ts';
import { javaProperties } from './java_properties.ts';
import type { Properties } from './values.ts';

/** The mechanisms of each login module, as they are in keys. */
const MECHANISMS: Readonly<Record<JaasLogin['module'], readonly string[]>> = {
  PLAIN: ['plain'],
  SCRAM: ['scram-sha-256', 'scram-sha-512'],
  OAUTHBEARER: ['oauthbearer'],
  GSSAPI: [],
};
const JAAS = 'sasl.jaas.config';

export interface JaasFile {
  readonly name: string;
  readonly text: string;
  /** The system properties that replace `${name}` in the values of options. */
  readonly properties?: Properties;
}

/** The path of the JAAS file in `KAFKA_OPTS`: Kafka's users give it to Java as a system property. */
export function jaasFileIn(kafkaOptions: string): string | undefined {
  return javaProperties({ KAFKA_OPTS: kafkaOptions }).get('java.security.auth.login.config') || undefined;
}

/**
 * The settings that a JAAS file stands for, by key. Its section `<listener>.KafkaServer` is for one listener,
 * `KafkaServer` for all others. As in Kafka, `sasl.jaas.config` takes precedence.
 * @param listeners in lower case
 */
export function settingsInJaasFile(
  { text, properties = new Map() }: JaasFile,
  listeners: Iterable<string>,
  isSet: (key: string) => boolean,
): ReadonlyMap<string, string> | Failure {
  const settings = new Map<string, string>();
  for (const listener of listeners) {
    const logins = parseJaasFile(text, [`${listener}.KafkaServer`, 'KafkaServer']);
    if (failed(logins)) return logins;
    for (const login of logins) {
      for (const mechanism of MECHANISMS[login.module]) {
        const prefix = `listener.name.${listener}.`;
        const keys = [`${prefix}${mechanism}.${JAAS}`, `${prefix}${JAAS}`, JAAS] as const;
        if (keys.some(isSet)) continue;
        const expanded = expand(login, properties);
        if (failed(expanded)) return expanded;
        settings.set(keys[0], formatJaasConfig(expanded));
      }
    }
  }
  return settings;
}

/** The value of `sasl.jaas.config` that the section `KafkaClient` stands for; undefined without that section. */
export function clientConfigIn({ text, properties = new Map() }: JaasFile): string | Failure | undefined {
  const logins = parseJaasFile(text, ['KafkaClient']);
  if (failed(logins)) return logins;
  const login = logins[0] && expand(logins[0], properties);
  return login === undefined || failed(login) ? login : formatJaasConfig(login);
}

const PROPERTY = /\$\{([^{}]*)\}/g;

/** Replaces `${name}` by a system property. As in Java, a missing property or an empty result is an error. */
function expand({ module, options }: JaasLogin, properties: Properties): JaasLogin | Failure {
  const expanded = new Map<string, string>();
  for (const [option, text] of options) {
    let isMissing = false;
    const value = text.replace(PROPERTY, (_, name: string) => {
      const found = properties.get(name === '/' ? 'file.separator' : name);
      isMissing ||= found === undefined;
      return found ?? '';
    });
    if (isMissing || (value === '' && text !== '')) {
      // The property is not named: its name may be a part of a real password.
      return new Failure(
        Errors.INVALID_CONFIG,
        `the option ${option} has a placeholder \${NAME} whose system property is missing or empty: add -DNAME=VALUE to KAFKA_OPTS. Config providers work only in ${JAAS}`,
      );
    }
    expanded.set(option, value);
  }
  return { module, options: expanded };
}
