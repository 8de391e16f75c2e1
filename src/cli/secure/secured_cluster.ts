import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import path from 'node:path';
import {
  CONTROLLERS_ABOVE,
  configFileOf,
  dataOf,
  HTTP_BELOW,
  LOCAL_HOST,
} from '../../cluster/local_layout.ts';
import { formatHostPort, isLoopback } from '../../settings/address.ts';
import { certificatePemOf, type Identity, keyPemOf, makeIdentity, pemOf } from './certificates.ts';
import { AUTHORITY_FILE, CLIENT_FILE_ENDINGS } from './secured_folder.ts';

/*
 * The files of a new cluster with TLS, authentication and ACLs. Clients authenticate with SCRAM. Nodes use mTLS:
 * SCRAM would need the metadata that the nodes have yet to agree on.
 */

interface SecuredClusterOptions {
  /** The folder to which all files are written. */
  readonly folder: string;
  /** The folder with the certificates on each node. */
  readonly installDir: string;
  /** The `log.dirs` of each node. By default each has a directory in {@link folder}. */
  readonly logDirs: string | undefined;
  /** The host of each broker. */
  readonly hosts: readonly string[];
  /** The port of the first broker on a host. */
  readonly port: number;
  readonly admin: { readonly name: string; readonly password: string };
  /** Signs the sessions of the console, so that a login is valid at all nodes. */
  readonly sessionSecret: string;
  readonly nowMs: number;
}

export interface SecuredNode {
  readonly id: number;
  readonly host: string;
  /** The port for clients. Controllers listen {@link CONTROLLERS_ABOVE} higher, and brokers for each other twice that. */
  readonly port: number;
}

export const AUTHORITY_KEY_FILE = 'ca.key';
/** The common name of all nodes: `super.users` has it, so a new node needs no change at the others. */
const NODE_NAME = 'odradek-node';
const AUTHORITY_NAME = 'Odradek cluster';
const AUTHORITY_DAYS = 3650;
const NODE_DAYS = 825;

/** Gives each broker its id and port. Several brokers on one host have successive ports. */
export function placeNodes({ hosts, port }: Pick<SecuredClusterOptions, 'hosts' | 'port'>): SecuredNode[] {
  return hosts.map((host, index) => {
    const earlier = hosts.slice(0, index).filter(each => each === host).length;
    return { id: index + 1, host, port: port + earlier };
  });
}

/** The content of each file by its path. */
export function securedFiles(options: SecuredClusterOptions): ReadonlyMap<string, string> {
  const { admin, folder, nowMs } = options;
  const nodes = placeNodes(options);
  const authority = makeIdentity({ name: AUTHORITY_NAME, days: AUTHORITY_DAYS, nowMs, hosts: [] });
  const files = new Map([
    [path.join(folder, AUTHORITY_FILE), certificatePemOf(authority.certificate)],
    [path.join(folder, AUTHORITY_KEY_FILE), keyPemOf(authority.key)],
  ]);
  for (const node of nodes) {
    files.set(keystoreOf(folder, node.id), nodePem(authority, [node.host], nowMs));
    files.set(configFileOf(folder, node.id), serverProperties(node, nodes, options));
  }
  const servers = nodes.map(({ host, port }) => formatHostPort({ host, port }));
  const clientFile = (kind: keyof typeof CLIENT_FILE_ENDINGS) =>
    path.join(folder, `${admin.name}${CLIENT_FILE_ENDINGS[kind]}`);
  files.set(clientFile('java'), javaProperties(options, servers, authority));
  files.set(clientFile('librdkafka'), librdkafkaProperties(options, servers));
  files.set(clientFile('kafkajs'), kafkajsOptions(options, servers, authority));
  return files;
}

/** A new key and certificate for a node that others find at these hosts. */
export function nodePem(authority: Identity, hosts: readonly string[], nowMs: number): string {
  const local = hosts.some(isLoopback) ? ['localhost', LOCAL_HOST, '::1'] : [];
  const names = [...new Set([...hosts, ...local])];
  return pemOf(makeIdentity({ name: NODE_NAME, days: NODE_DAYS, nowMs, hosts: names }, authority));
}

/** The authority of a cluster, from the content of its two files. Throws if they have another form. */
export function readAuthority(keyPem: string, certificatePem: string): Identity {
  const certificate = new X509Certificate(certificatePem);
  return { name: AUTHORITY_NAME, key: createPrivateKey(keyPem), certificate: certificate.raw };
}

const keystoreOf = (folder: string, id: number) => `${dataOf(folder, id)}.pem`;

/** Java's format takes a backslash for an escape, also in the paths of Windows. */
const shownPath = (file: string) => file.replaceAll('\\', '/');

function serverProperties(
  node: SecuredNode,
  nodes: readonly SecuredNode[],
  { admin, folder, installDir, logDirs, sessionSecret }: SecuredClusterOptions,
): string {
  const { host, id, port } = node;
  const ports = {
    CLIENTS: port,
    BROKERS: port + 2 * CONTROLLERS_ABOVE,
    CONTROLLER: port + CONTROLLERS_ABOVE,
  };
  const listeners = (at: string) =>
    Object.entries(ports)
      .map(([name, number]) => `${name}://${at.includes(':') ? `[${at}]` : at}:${number}`)
      .join(',');
  const controllers = nodes.map(each =>
    formatHostPort({ host: each.host, port: each.port + CONTROLLERS_ABOVE }),
  );
  // Other machines may reach this one at an address that it does not have itself.
  const addresses = isLoopback(host)
    ? [
        `listeners=${listeners(host)}`,
        `http.listeners=http://${isIP(host) === 4 ? host : LOCAL_HOST}:${port - HTTP_BELOW}`,
      ]
    : [
        `listeners=${listeners('')}`,
        `advertised.listeners=${listeners(host)}`,
        `http.listeners=https://:${port - HTTP_BELOW}`,
      ];
  return `# Node ${id} of a cluster with TLS, authentication and ACLs. docs/deployment/security.md explains the settings.
process.roles=broker,controller
node.id=${id}
controller.quorum.bootstrap.servers=${controllers.join(',')}
log.dirs=${shownPath(logDirs ?? dataOf(folder, id))}

# Clients authenticate at CLIENTS with a password. Nodes use mTLS.
${addresses.join('\n')}
listener.security.protocol.map=CLIENTS:SASL_SSL,BROKERS:SSL,CONTROLLER:SSL
inter.broker.listener.name=BROKERS
controller.listener.names=CONTROLLER
sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512
ssl.client.auth=required
ssl.keystore.type=PEM
ssl.keystore.location=${shownPath(keystoreOf(installDir, id))}
ssl.truststore.type=PEM
ssl.truststore.location=${shownPath(path.join(installDir, AUTHORITY_FILE))}

# Users may do what ACLs allow. Nodes may do everything.
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:CN=${NODE_NAME}
# Creates the administrator when the cluster starts for the first time. Remove the line after that.
first.admin=${admin.name}:${admin.password}

# A login at the console of one node is valid at all.
console.session.secret=${sessionSecret}
`;
}

/** For Java's clients, Kafka's tools and the commands of Odradek. It contains the certificate, so it can be copied. */
function javaProperties(
  { admin }: SecuredClusterOptions,
  servers: readonly string[],
  { certificate }: Identity,
): string {
  const module = 'org.apache.kafka.common.security.scram.ScramLoginModule';
  return `# For Java's clients, Kafka's tools (--command-config) and odradek (--profile)
bootstrap.servers=${servers.join(',')}
security.protocol=SASL_SSL
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=${module} required username="${admin.name}" password="${admin.password}";
ssl.truststore.type=PEM
ssl.truststore.certificates=${certificatePemOf(certificate).trimEnd().replaceAll('\n', '\\n\\\n')}
`;
}

function librdkafkaProperties({ admin, folder }: SecuredClusterOptions, servers: readonly string[]): string {
  return `# For librdkafka, which clients in C, Python, Go, .NET and others use: kcat -F FILE
bootstrap.servers=${servers.join(',')}
security.protocol=SASL_SSL
sasl.mechanism=SCRAM-SHA-512
sasl.username=${admin.name}
sasl.password=${admin.password}
ssl.ca.location=${shownPath(path.join(folder, AUTHORITY_FILE))}
`;
}

function kafkajsOptions(
  { admin }: SecuredClusterOptions,
  brokers: readonly string[],
  { certificate }: Identity,
): string {
  const options = {
    brokers,
    ssl: { ca: certificatePemOf(certificate) },
    sasl: { mechanism: 'scram-sha-512', username: admin.name, password: admin.password },
  };
  return `${JSON.stringify(options, undefined, 2)}\n`;
}

/** Whether a certificate can name the host: an IP address, or a name that DNS allows. */
export function isHost(text: string): boolean {
  return isIP(text) !== 0 || /^(?!-)[A-Za-z0-9-]{1,63}(\.[A-Za-z0-9-]{1,63})*$/.test(text);
}
