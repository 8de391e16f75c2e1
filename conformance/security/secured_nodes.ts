/*
 * Nodes with TLS, logins and ACLs. They have a port for passwords and tokens (SASL_SSL) and one for clients with
 * certificates (SSL), which the nodes use among themselves too.
 */
import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HOST } from '../../harness/place.ts';
import {
  certificatePemOf,
  type Identity,
  keyPemOf,
  makeIdentity,
  pemOf,
} from '../../src/cli/secure/certificates.ts';
import type { Security, TestedCluster, TestedPlace } from '../runner/tested_cluster.ts';
import { type CertificateFiles, type ClientOptions, javaTokenOptions, type Login } from './logins.ts';

/** The super user. */
const ADMIN = { user: 'admin', password: 'admin-secret' };
const ISSUER = 'https://login.example';
const AUDIENCE = 'conformance';
const HOUR_S = 3_600;
const ORG = 'org.apache.kafka';

/** Where a login goes to, and what the client needs for it. */
interface Access {
  readonly bootstrap: string;
  readonly options: ClientOptions;
}

export type SecurityMode = 'sasl_ssl' | 'mtls';
/** With which login the cases run that are not about logins. */
const USUAL_LOGINS: Readonly<Record<SecurityMode, string>> = { sasl_ssl: 'admin', mtls: 'certificate' };
export const SECURITY_MODES = Object.keys(USUAL_LOGINS) as readonly SecurityMode[];

export class SecuredNodes implements Security {
  readonly admin = ADMIN;
  /** The super user's login with its password. */
  readonly adminLogin: Login;
  /** The folder of everybody's files. */
  readonly folder: string;
  readonly #authority: Identity;
  readonly #authorityFile: string;
  readonly #node: CertificateFiles;
  readonly #keySet: string;
  readonly #logins: readonly Login[];
  readonly #tokens: Readonly<Record<string, string>>;

  constructor(folder: string) {
    mkdirSync(folder, { recursive: true });
    this.folder = folder;
    this.#authority = makeIdentity({ name: 'conformance', days: 1, nowMs: Date.now(), hosts: [] });
    this.#authorityFile = this.#write('ca.pem', certificatePemOf(this.#authority.certificate));
    this.#node = this.#certificateOf('node');
    const login = (name: string, by: Login['by']): Login => ({ name, authority: this.#authorityFile, by });
    this.adminLogin = login('admin', ADMIN);
    this.#logins = [
      this.adminLogin,
      login('wrong-password', { ...ADMIN, password: 'guessed' }),
      login('certificate', { certificate: this.#certificateOf('admin') }),
      login('guest', { certificate: this.#certificateOf('guest') }),
    ];

    const [provider, stranger] = [makeKeys(), makeKeys()];
    const key = { ...provider.publicKey.export({ format: 'jwk' }), kid: '1', use: 'sig', alg: 'RS256' };
    this.#keySet = this.#write('keys.json', JSON.stringify({ keys: [key] }));
    this.#tokens = {
      token: this.#write('admin.jwt', tokenOf(ADMIN.user, provider.privateKey)),
      'forged-token': this.#write('forged.jwt', tokenOf(ADMIN.user, stranger.privateKey)),
    };
  }

  /** The access that a client's program gets: its usual one, and by their names all logins that there are. */
  accessOf(
    mode: SecurityMode,
    { address: bootstrap, certificateAddress }: TestedCluster,
    optionsOf: (login: Login) => ClientOptions,
  ): Access & { readonly logins: Readonly<Record<string, Access>> } {
    const logins: Record<string, Access> = { 'without-tls': { bootstrap, options: {} } };
    for (const login of this.#logins) {
      const at = 'certificate' in login.by ? certificateAddress : bootstrap;
      logins[login.name] = { bootstrap: at, options: optionsOf(login) };
    }
    for (const [name, file] of Object.entries(this.#tokens)) {
      logins[name] = { bootstrap, options: javaTokenOptions(this.#authorityFile, file) };
    }
    return { ...logins[USUAL_LOGINS[mode]]!, logins };
  }

  settings({ port, certificatePort, controllerPort, role }: TestedPlace): string[] {
    const open = `SASL_SSL://${HOST}:${port},SSL://${HOST}:${certificatePort}`;
    const forQuorum = role === 'broker' ? '' : `,CONTROLLER://${HOST}:${controllerPort}`;
    return `listeners=${open}${forQuorum}
advertised.listeners=${open}
listener.security.protocol.map=CONTROLLER:SSL,SSL:SSL,SASL_SSL:SASL_SSL
security.inter.broker.protocol=SSL
ssl.keystore.type=PEM
ssl.keystore.location=${this.#node.store}
ssl.truststore.type=PEM
ssl.truststore.location=${this.#authorityFile}
ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/
listener.name.ssl.ssl.client.auth=required
listener.name.controller.ssl.client.auth=required
sasl.enabled.mechanisms=SCRAM-SHA-512,OAUTHBEARER
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=${ORG}.common.security.scram.ScramLoginModule required;
listener.name.sasl_ssl.oauthbearer.sasl.jaas.config=${ORG}.common.security.oauthbearer.OAuthBearerLoginModule required;
listener.name.sasl_ssl.oauthbearer.sasl.server.callback.handler.class=${ORG}.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler
sasl.oauthbearer.jwks.endpoint.url=file://${this.#keySet}
sasl.oauthbearer.expected.issuer=${ISSUER}
sasl.oauthbearer.expected.audience=${AUDIENCE}
authorizer.class.name=${ORG}.metadata.authorizer.StandardAuthorizer
super.users=User:node;User:${ADMIN.user}
first.admin=${ADMIN.user}:${ADMIN.password}
delegation.token.secret.key=conformance`.split('\n');
  }

  #write(name: string, text: string): string {
    const file = join(this.folder, name);
    writeFileSync(file, text, { mode: 0o600 });
    return file;
  }

  #certificateOf(name: string): CertificateFiles {
    const options = { name, days: 1, nowMs: Date.now(), hosts: [HOST] };
    const identity = makeIdentity(options, this.#authority);
    return {
      key: this.#write(`${name}.key`, keyPemOf(identity.key)),
      certificate: this.#write(`${name}.crt`, certificatePemOf(identity.certificate)),
      store: this.#write(`${name}.pem`, pemOf(identity)),
    };
  }
}

const makeKeys = () => generateKeyPairSync('rsa', { modulusLength: 2048 });

/** A token as identity providers give it out, a JWT. */
function tokenOf(user: string, key: KeyObject): string {
  const nowS = Math.floor(Date.now() / 1000);
  const claims = { sub: user, iss: ISSUER, aud: AUDIENCE, iat: nowS, exp: nowS + HOUR_S, scope: 'records' };
  const parts = [{ alg: 'RS256', kid: '1', typ: 'JWT' }, claims];
  const signed = parts.map(part => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${signed}.${sign('sha256', Buffer.from(signed), key).toString('base64url')}`;
}
