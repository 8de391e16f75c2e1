import fs from 'node:fs';
import path from 'node:path';
import { propertyValue } from '../settings/properties_file.ts';

/** The folder, ports and settings of a local cluster. */
interface LocalClusterOptions {
  readonly brokers: number;
  /**
   * The port of the first broker; the others use the next ones. Controllers listen {@link CONTROLLERS_ABOVE} higher.
   */
  readonly port: number;
  /** The folder for the settings, logs and data of all brokers. */
  readonly folder: string;
  /** Settings of all brokers as `key=value`. */
  readonly overrides: readonly string[];
  /** The HTTP port of each broker. */
  readonly httpPorts: readonly number[];
  /** The port of each broker's schema registry; none without one. */
  readonly registryPorts?: readonly number[];
}

/** One broker of a local cluster. */
export interface LocalNode {
  readonly id: number;
  readonly port: number;
  readonly controllerPort: number;
  /** The port for HTTP. */
  readonly httpPort: number;
  /** The broker's server.properties. */
  readonly configFile: string;
  readonly logFile: string;
  /** Settings that take precedence over its file, as `key=value`. */
  readonly overrides?: readonly string[];
  /** The variables of its process. Default: those of this one. */
  readonly environment?: NodeJS.ProcessEnv;
}

export const CONTROLLERS_ABOVE = 100;
/**
 * HTTP ports are this much lower than the ports for clients: 9080 for 9092. So clusters with different ports for
 * clients rarely conflict.
 */
export const HTTP_BELOW = 12;
/** A port for HTTP that is taken is replaced by the one that is this much higher: 9180 for 9080. */
export const HTTP_STEP = 100;
export const LOCAL_HOST = '127.0.0.1';
/** More replicas have no use on one machine. */
const MOST_REPLICAS = 3;
const DATA_PREFIX = 'broker-';

/** Plans the brokers of a cluster. {@link writeSettings} writes their files. */
export function layOut({ brokers, port, folder, httpPorts }: LocalClusterOptions): LocalNode[] {
  return Array.from({ length: brokers }, (_, index) => ({
    id: index + 1,
    port: port + index,
    controllerPort: port + CONTROLLERS_ABOVE + index,
    httpPort: httpPorts[index]!,
    configFile: configFileOf(folder, index + 1),
    logFile: `${dataOf(folder, index + 1)}.log`,
  }));
}

/** The data folder of a broker. */
export function dataOf(folder: string, id: number): string {
  return path.join(folder, `${DATA_PREFIX}${id}`);
}

/** The path of a broker's server.properties. */
export function configFileOf(folder: string, id: number): string {
  return `${dataOf(folder, id)}.properties`;
}

/** Ids of the brokers with data in the folder. */
export function brokersIn(folder: string): number[] {
  if (!fs.existsSync(folder)) return [];
  return fs
    .readdirSync(folder)
    .filter(name => new RegExp(`^${DATA_PREFIX}\\d+$`).test(name))
    .map(name => Number(name.slice(DATA_PREFIX.length)))
    .sort((a, b) => a - b);
}

/** Why the folder cannot hold this cluster; undefined if it can. */
export function folderProblem({ folder, brokers }: LocalClusterOptions): string | undefined {
  if (fs.existsSync(path.join(folder, 'meta.properties'))) {
    return (
      `${folder} has the data of a single node. Start that with "odradek serve --override log.dirs=${folder}", ` +
      'or give this cluster another folder with --data'
    );
  }
  const most = Math.max(0, ...brokersIn(folder));
  if (most <= brokers) return undefined;
  return `${folder} has the data of ${most} brokers: start with --brokers ${most}, or give this cluster another folder with --data`;
}

/** The reason why a single node cannot have its data in the folder; undefined if it can. */
export function nodeFolderProblem(folder: string): string | undefined {
  const [first] = brokersIn(folder).filter(id => fs.existsSync(configFileOf(folder, id)));
  // The folder of a single node may have partitions of a topic with the name "broker".
  if (first === undefined || fs.existsSync(path.join(folder, 'meta.properties'))) return undefined;
  return (
    `${folder} has the data of the cluster of "odradek dev". Start that with "odradek dev --data ${folder}" or ` +
    `one of its brokers with "odradek serve -c ${configFileOf(folder, first)}", or give this node another folder ` +
    'with --override log.dirs=FOLDER'
  );
}

/** A setting as it is in a properties file. */
function written(setting: string): string {
  const [key = '', ...values] = setting.split('=');
  return `${key}=${propertyValue(values.join('='))}`;
}

/** Writes the server.properties of each broker, so that a broker can also be started alone. */
export function writeSettings(nodes: readonly LocalNode[], options: LocalClusterOptions): void {
  const replicas = Math.min(MOST_REPLICAS, nodes.length);
  const inSync = Math.min(2, replicas);
  const voters = nodes.map(node => `${node.id}@${LOCAL_HOST}:${node.controllerPort}`).join(',');
  for (const node of nodes) {
    const settings = [
      'process.roles=broker,controller',
      `node.id=${node.id}`,
      `controller.quorum.voters=${voters}`,
      'controller.quorum.auto.join.enable=true',
      'controller.listener.names=CONTROLLER',
      'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
      `listeners=PLAINTEXT://${LOCAL_HOST}:${node.port},CONTROLLER://${LOCAL_HOST}:${node.controllerPort}`,
      `http.listeners=http://${LOCAL_HOST}:${node.httpPort}`,
      ...(options.registryPorts?.slice(node.id - 1, node.id) ?? []).map(
        port => `schema.registry.listeners=http://${LOCAL_HOST}:${port}`,
      ),
      `log.dirs=${propertyValue(dataOf(options.folder, node.id))}`,
      `default.replication.factor=${replicas}`,
      `min.insync.replicas=${inSync}`,
      `offsets.topic.replication.factor=${replicas}`,
      // On a local cluster a person waits for the first member of a group.
      'group.initial.rebalance.delay.ms=0',
      `transaction.state.log.replication.factor=${replicas}`,
      `transaction.state.log.min.isr=${inSync}`,
      ...options.overrides.map(written),
    ];
    fs.writeFileSync(node.configFile, `${settings.join('\n')}\n`);
  }
}
