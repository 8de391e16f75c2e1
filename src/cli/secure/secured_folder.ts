import fs from 'node:fs';
import path from 'node:path';
import { configFileOf, dataOf, type LocalNode } from '../../cluster/local_layout.ts';
import { fileText } from '../../model/file_text.ts';
import { isLoopback } from '../../settings/address.ts';
import { listenerAddresses } from '../../settings/parsers.ts';
import { parsePropertiesFile } from '../../settings/properties_file.ts';

/** The certificate of the authority, which is all that clients need of it. */
export const AUTHORITY_FILE = 'ca.pem';
/** The endings of the files for clients, after the name of the user. */
export const CLIENT_FILE_ENDINGS = {
  java: '.properties',
  librdkafka: '.librdkafka.properties',
  kafkajs: '.kafkajs.json',
} as const;

/** A folder that `odradek secure init` has filled for this machine. */
interface SecuredFolder {
  readonly nodes: readonly LocalNode[];
  /** Whether all brokers listen on this machine only. */
  readonly isLocal: boolean;
  /** The settings of the administrator's clients, if they are still there. */
  readonly clientFile: string | undefined;
}

const BROKER_FILE = /^broker-(\d+)\.properties$/;

/** Reads the brokers of a folder; undefined if it has no cluster with certificates. */
export function readSecuredFolder(folder: string): SecuredFolder | undefined {
  if (!fs.existsSync(path.join(folder, AUTHORITY_FILE))) return undefined;
  const names = fs.readdirSync(folder);
  const ids = names.flatMap(name => BROKER_FILE.exec(name)?.[1] ?? []).map(Number);
  const nodes = ids.sort((left, right) => left - right).map(id => readNode(folder, id));
  const client = names.find(name => name.endsWith(CLIENT_FILE_ENDINGS.kafkajs));
  return {
    nodes,
    isLocal: nodes.every(({ port }) => port !== 0),
    clientFile:
      client && path.join(folder, client.replace(CLIENT_FILE_ENDINGS.kafkajs, CLIENT_FILE_ENDINGS.java)),
  };
}

function readNode(folder: string, id: number): LocalNode {
  const configFile = configFileOf(folder, id);
  const settings = new Map(
    parsePropertiesFile(fileText(fs.readFileSync(configFile))).map(({ key, value }) => [key, value]),
  );
  const listeners = listenerAddresses.parse(settings.get('listeners') ?? '') ?? [];
  const portOf = (name: string) =>
    listeners.find(listener => listener.name === name && isLoopback(listener.host))?.port ?? 0;
  return {
    id,
    port: portOf('CLIENTS'),
    controllerPort: portOf('CONTROLLER'),
    httpPort: Number(/:(\d+)\/?$/.exec(settings.get('http.listeners') ?? '')?.[1] ?? 0),
    configFile,
    logFile: `${dataOf(folder, id)}.log`,
  };
}
