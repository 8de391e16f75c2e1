/* Certificates for benchmarks with TLS, in the settings that Odradek, Apache Kafka and their clients share. */
import fs from 'node:fs';
import path from 'node:path';
import { secureClients } from '../../../harness/own_client.ts';
import { certificatePemOf, makeIdentity, pemOf } from '../../../src/cli/secure/certificates.ts';
import { clientTls } from '../../../src/settings/tls_settings.ts';

interface BenchTls {
  /** Lines of server.properties. */
  readonly ofNodes: readonly string[];
  /** The configuration of Kafka's own clients. */
  readonly clientFile: string;
}

/** Makes the certificates, and lets the bench's own client use TLS from now on. */
export function setUpTls(folder: string): BenchTls {
  const [nowMs, days] = [Date.now(), 1];
  const authority = makeIdentity({ name: 'bench', days, nowMs, hosts: [] });
  const node = makeIdentity({ name: 'node', days, nowMs, hosts: ['localhost', '127.0.0.1'] }, authority);
  const write = (name: string, text: string): string => {
    const file = path.join(folder, name);
    fs.writeFileSync(file, text);
    return file;
  };
  const trust = [
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${write('authority.pem', certificatePemOf(authority.certificate))}`,
  ];
  secureClients(clientTls(new Map(trust.map(line => line.split('=') as [string, string]))));
  return {
    ofNodes: [...trust, 'ssl.keystore.type=PEM', `ssl.keystore.location=${write('node.pem', pemOf(node))}`],
    clientFile: write('client.properties', ['security.protocol=SSL', ...trust, ''].join('\n')),
  };
}
