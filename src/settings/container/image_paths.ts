/* The paths at which compose files for the images of Apache, Confluent and Bitnami mount data and settings. */

import type { Environment, ImageContext, ImageFiles } from './image_context.ts';

const DEFAULT_DATA = '/var/lib/kafka/data';
/** Data directories with the mount points that select them. The default is last, because it is always a volume. */
const DATA_DIRECTORIES = [
  { path: '/bitnami/kafka/data', mounts: ['/bitnami', '/bitnami/kafka', '/bitnami/kafka/data'] },
  ...['/tmp/kraft-combined-logs', '/tmp/kafka-logs', DEFAULT_DATA].map(path => ({ path, mounts: [path] })),
];
/** The JAAS file that Bitnami's image copies from a mounted one, or else writes from its variables. */
export const GENERATED_JAAS_FILE = /^\/opt\/bitnami\/kafka\/(config|conf)\/kafka_jaas\.conf$/;
export const CONFIG_FOLDER_VARIABLE = 'KAFKA_MOUNTED_CONF_DIR';

export function configFolders(environment: Environment): readonly string[] {
  const bitnami = environment[CONFIG_FOLDER_VARIABLE] || '/bitnami/kafka/config';
  return ['/mnt/shared/config', bitnami, '/opt/bitnami/kafka/config'];
}

/** Finds a file in the folders for settings. */
export function mountedFile(name: string, environment: Environment, files: ImageFiles): string | undefined {
  return configFolders(environment)
    .map(folder => `${folder}/${name}`)
    .find(path => files.exists(path));
}

/** Chooses the directory that has data, or else the one with a volume. */
export function addDataDirectory(context: ImageContext): void {
  const { files } = context;
  if (context.setting('log.dirs') === undefined && context.setting('log.dir') === undefined) {
    const withData = DATA_DIRECTORIES.filter(({ path }) => files.exists(`${path}/meta.properties`));
    const mounted = DATA_DIRECTORIES.find(({ mounts }) => mounts.some(path => files.mountPoints.has(path)));
    if (withData.length > 1) {
      const paths = withData.map(({ path }) => path).join(' and ');
      context.problems.push(`${paths} each have the data of a node: choose with KAFKA_LOG_DIRS`);
    }
    context.setDefault('log.dirs', (withData[0] ?? mounted)?.path ?? DEFAULT_DATA);
  }
  for (const directory of context.list('log.dirs', context.setting('log.dir'))) {
    const volumes = [...files.mountPoints].filter(point => `${directory}/`.startsWith(`${point}/`));
    if (volumes.length === 0) {
      context.warnings.push(
        `${directory} is not on a volume: its records are lost when the container is removed`,
      );
    } else if (volumes.includes(DEFAULT_DATA) && volumes.includes('/var/lib/kafka')) {
      context.warnings.push(
        `The volume at /var/lib/kafka gets no records, because ${DEFAULT_DATA} is a volume of its own: mount yours there`,
      );
    }
  }
}
