/* Java's system properties: the `-Dname=value` options that Kafka's users have in environment variables. */

import type { Properties } from './values.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Variables that Java or Kafka's start scripts read options from; later ones take precedence. */
const VARIABLES = ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', 'KAFKA_OPTS'];
const OPTION = /(?:^|\s)-D([^\s=]+)=(?:"([^"]*)"|(\S*))/g;

/** Finds the system properties that the environment sets. */
export function javaProperties(environment: Environment): Properties {
  const options = VARIABLES.map(name => environment[name] ?? '').join(' ');
  return new Map(Array.from(options.matchAll(OPTION), ([, name, quoted, bare]) => [name!, quoted ?? bare!]));
}
