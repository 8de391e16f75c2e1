/*
 * The conventions of the images of Apache, Confluent and Bitnami, beyond variables that are settings. They apply only in
 * Odradek's image, except for the cluster id. Elsewhere, a node listens on loopback and reads no files at their paths.
 */

import { isSettingVariable } from '../environment.ts';
import { isQuorumConfigured } from '../role_rules.ts';
import type { Properties } from '../values.ts';
import { CLUSTER_ID_VARIABLES, clusterId } from './cluster_id.ts';
import { type Environment, ImageContext, type ImageFiles } from './image_context.ts';
import { addInitialControllers, addListeners, addOldAddresses } from './image_listeners.ts';
import { addDataDirectory, CONFIG_FOLDER_VARIABLE, configFolders } from './image_paths.ts';
import { addTls } from './image_tls.ts';
import { addUsers } from './image_users.ts';

interface ImageSources {
  readonly environment: Environment;
  /** Undefined outside the image. */
  readonly files: ImageFiles | undefined;
  readonly hasJaasFile: boolean;
}

type ImageSettings = Pick<ImageContext, 'added' | 'problems' | 'warnings'>;

const CLUSTER_ID = 'initial.cluster.id';
const OF_OTHER_IMAGES =
  /^(KAFKA_|CONFLUENT_|BITNAMI_|JMX_|JAVA_|ALLOW_PLAINTEXT_LISTENER$|EXTRA_ARGS$|CLUSTER_ID)/;
const ONLY_IN_IMAGE =
  /^KAFKA_(SSL_\w+_(FILENAME|CREDENTIALS)|TLS_\w+|CLIENT_(USERS|PASSWORDS)|(INTER_BROKER|CONTROLLER|CERTIFICATE)_(USER|PASSWORD)|INITIAL_CONTROLLERS|(KRAFT_)?CLUSTER_ID_FILE)(_FILE)?$/;

/** @param explicit the settings from files, variables and the command line */
export function imageSettings(
  explicit: Properties,
  { environment, files, hasJaasFile }: ImageSources,
): ImageSettings {
  if (files === undefined) {
    const settings: ImageSettings = { added: new Map(), problems: [], warnings: [] };
    if (!explicit.has(CLUSTER_ID)) addClusterId(settings, name => environment[name]);
    return settings;
  }
  const context = new ImageContext(environment, explicit, files);
  if (!explicit.has(CLUSTER_ID)) addClusterId(context, name => context.variable(name));
  addDataDirectory(context);
  addInitialControllers(context);
  const isAlone = !isQuorumConfigured(explicit) && !context.has('KAFKA_INITIAL_CONTROLLERS');
  if (isAlone && explicit.has('zookeeper.connect')) {
    context.warnings.push(
      'This node is a cluster of its own, because it does not use ZooKeeper: set KAFKA_CONTROLLER_QUORUM_VOTERS to join other nodes',
    );
  }
  if (isAlone) addOldAddresses(context);
  addListeners(context, isAlone);
  addTls(context, configFolders(environment));
  if (hasJaasFile) context.used.add('KAFKA_OPTS');
  else addUsers(context);
  context.used.add(CONFIG_FOLDER_VARIABLE);
  const ignored = Object.keys(environment).filter(
    name => OF_OTHER_IMAGES.test(name) && !context.used.has(name) && !isSettingVariable(name),
  );
  if (ignored.length > 0)
    context.warnings.push(`These environment variables have no effect here: ${ignored.sort().join(', ')}`);
  return context;
}

/** An unusable value is only a warning: other programs have a CLUSTER_ID too, and earlier releases ignored it. */
function addClusterId(
  { added, warnings }: ImageSettings,
  read: (variable: string) => string | undefined,
): void {
  for (const origin of CLUSTER_ID_VARIABLES) {
    const text = read(origin);
    if (!text) continue;
    const value = clusterId.parse(text);
    const first = added.get(CLUSTER_ID);
    if (value === undefined) warnings.push(`${origin} is ignored: a cluster id has ${clusterId.allowed}`);
    else if (first === undefined) added.set(CLUSTER_ID, { value, origin });
    else if (first.value !== value) warnings.push(`${origin} is ignored: ${first.origin} has another id`);
  }
}

/** The warning for a node outside the image whose variables would have an effect in it. */
export function imageOnlyWarnings(environment: Environment): string[] {
  const names = Object.keys(environment).filter(name => ONLY_IN_IMAGE.test(name));
  if (names.length === 0) return [];
  return [
    `These environment variables have an effect only in Odradek's container image: ${names.sort().join(', ')}`,
  ];
}
