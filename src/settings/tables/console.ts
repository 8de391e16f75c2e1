/* The web console, the cluster's own schema registry, and another one that the console asks. */

import { consoleUsers } from '../console_users.ts';
import { apiUrls, hostNames, httpAddresses } from '../parsers.ts';
import { custom, password, string, table } from '../setting.ts';

export const CONSOLE_SETTINGS = table({
  'console.auth': custom('password', null, consoleUsers, {
    importance: 'high',
    ours: true,
    doc: 'Users of the console and the HTTP API, as name:role:hash. Roles are viewer, operator and admin; "odradek console hash-password NAME" prints an entry. Users of the cluster log in with their SCRAM password. If this is not set, and clients of the cluster do not log in either, there is no login: anyone may read, and only requests from this machine may change something.',
  }),
  'console.allowed.hosts': custom('list', null, hostNames, {
    importance: 'medium',
    ours: true,
    doc: 'Host names that requests to a loopback address may name besides localhost, such as that of a proxy on this machine. Other names are refused, so that no web page can read records through DNS rebinding. This applies only to a console without logins.',
  }),
  'console.session.secret': password({
    importance: 'medium',
    ours: true,
    doc: "Secret that signs the sessions of the console. With the same secret on all brokers, a login at one is valid at all, and they can read each other's history. If this is not set, sessions end with the process.",
  }),
  'schema.registry.listeners': custom('list', '', httpAddresses, {
    importance: 'high',
    ours: true,
    doc: "Addresses at which this node serves the cluster's schema registry with Confluent's API, such as http://:8081. An https:// address has the certificate of http.listeners. If this is empty, the registry is off. Leave it so while another registry writes to the topic _schemas.",
  }),
  'schema.registry.ids': string('', {
    importance: 'low',
    ours: true,
    hidden: true,
    doc: 'Written by the controller: the highest id that a context of the schema registry has given.',
  }),
  'schema.registry.url': custom('list', null, apiUrls, {
    importance: 'medium',
    ours: true,
    doc: "Address of another Schema Registry with Confluent's API, as Karapace has it too, and Apicurio below /apis/ccompat/v7. The console then shows Avro, Protobuf and JSON records that were written with its schemas. Of several addresses, the next is asked if one does not answer. If this is not set, the console uses the cluster's own registry.",
  }),
  'schema.registry.basic.auth.user.info': password({
    importance: 'medium',
    ours: true,
    doc: 'User name and password for the Schema Registry, as name:password.',
  }),
  'schema.registry.ssl.truststore.location': string(null, {
    importance: 'medium',
    ours: true,
    doc: 'File with the certificates that the Schema Registry is trusted by: PEM, PKCS#12 or JKS. Default: the certificates that Node trusts.',
  }),
  'schema.registry.ssl.truststore.password': password({
    importance: 'medium',
    ours: true,
    doc: 'Password of that file.',
  }),
});
