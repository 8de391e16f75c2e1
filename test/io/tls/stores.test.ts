import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import forge from 'node-forge';
import { certificatePemOf, keyPemOf, pemOf } from '../../../src/cli/secure/certificates.ts';
import { loadCredentials } from '../../../src/io/tls/credentials.ts';
import { NetworkError } from '../../../src/model/ports.ts';
import { SeededRandom } from '../../../src/simulation/seeded_random.ts';
import { mutate } from '../../support/mutate.ts';
import { AUTHORITY, identity, serverSettings } from './tls_files.ts';

const SERVER = identity('server');
const FIXTURES = path.join(import.meta.dirname, 'stores');
const FOLDER = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-stores-'));
after(() => fs.rmSync(FOLDER, { recursive: true }));

let files = 0;
function file(content: string | Buffer): string {
  const name = path.join(FOLDER, String(files++));
  fs.writeFileSync(name, content);
  return name;
}

/** Loads a key store. @returns the own chain, as common names, or the error */
async function load(properties: Record<string, string>): Promise<string> {
  try {
    const { chain } = await loadCredentials(serverSettings(properties), 'server');
    return chain.map(({ subject }) => subject.replace('CN=', '')).join(', ');
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error;
    assert.equal(error.code, 'ETLS');
    return error.message.replaceAll(FOLDER, '').replaceAll(FIXTURES, '');
  }
}

const keystore = (location: string, password?: string) => ({
  'ssl.keystore.location': location,
  ...(password !== undefined && { 'ssl.keystore.password': password }),
});
const CHAIN = [SERVER, AUTHORITY].map(({ certificate }) => certificatePemOf(certificate)).join('');
const PEM = `${keyPemOf(SERVER.key)}${CHAIN}`;

test('PEM as people have it', async () => {
  const encrypted = SERVER.key
    .export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'secret' })
    .toString();
  const old = SERVER.key
    .export({ type: 'sec1', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'secret' })
    .toString();
  const texts: Record<string, string | Buffer> = {
    plain: PEM,
    'the authority first': `${pemOf(AUTHORITY).replace(keyPemOf(AUTHORITY.key), '')}${pemOf(SERVER)}`,
    'Windows line ends': PEM.replaceAll('\n', '\r\n'),
    'a byte order mark': `\ufeff${PEM}`,
    'UTF-16 of PowerShell': Buffer.from(`\ufeff${PEM}`, 'utf16le'),
    'attributes of openssl': PEM.replaceAll('-----BEGIN', 'Bag Attributes\n    friendlyName: x\n-----BEGIN'),
    'an encrypted key': `${encrypted}${CHAIN}`,
    'a key in the old encryption': `${old}${CHAIN}`,
  };
  for (const [what, text] of Object.entries(texts)) {
    const properties = { ...keystore(file(text)), 'ssl.key.password': 'secret' };
    assert.equal(await load(properties), 'server, Test authority', what);
  }
});

test('PEM in settings, also on one line', async () => {
  const forms = { plain: (text: string) => text, spaces: oneLine(' '), 'line ends as text': oneLine('\\n') };
  for (const [what, form] of Object.entries(forms)) {
    const properties = {
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.key': form(keyPemOf(SERVER.key)),
      'ssl.keystore.certificate.chain': form(CHAIN),
      'ssl.truststore.certificates': form(CHAIN),
    };
    assert.equal(await load(properties), 'server, Test authority', what);
  }
});

function oneLine(separator: string): (text: string) => string {
  return text => text.trim().replaceAll('\n', separator);
}

/** A PKCS#12 store with an RSA key, since node-forge writes no others. */
function forgedStore(password: string): Buffer {
  const { privateKey, publicKey } = forge.pki.rsa.generateKeyPair(2048);
  const certificate = forge.pki.createCertificate();
  certificate.publicKey = publicKey;
  certificate.validity.notAfter = new Date(Date.now() + 86_400_000);
  const subject = [{ shortName: 'CN', value: 'forged' }];
  certificate.setSubject(subject);
  certificate.setIssuer(subject);
  certificate.sign(privateKey, forge.md.sha256.create());
  const store = forge.pkcs12.toPkcs12Asn1(privateKey, certificate, password);
  return Buffer.from(forge.asn1.toDer(store).getBytes(), 'latin1');
}

test('PKCS#12 of node-forge', async () => {
  const store = file(forgedStore('secret'));
  assert.equal(await load(keystore(store, 'secret')), 'forged');
  assert.match(await load(keystore(store, 'wrong')), /the password is wrong: set ssl.keystore.password$/);
  assert.match(await load(keystore(store)), /the password is missing: set ssl.keystore.password$/);
});

/* Made by stores/make.sh with keytool and openssl; valid until 2126. */
test('stores of keytool and openssl', async () => {
  const names = [
    ...['keytool-rsa.jks', 'keytool-ec.jks', 'keytool-ec.p12'],
    ...['openssl-ec.p12', 'openssl-rc2.p12'],
  ];
  for (const name of names) {
    assert.equal(await load(keystore(path.join(FIXTURES, name), 'changeit')), 'server, authority', name);
  }
  for (const name of ['keytool-ec.jks', 'openssl-ec.p12']) {
    const store = path.join(FIXTURES, name);
    assert.match(await load(keystore(store, 'other')), /^ssl.keystore.location=.*password is wrong/, name);
    assert.match(await load(keystore(store)), /ssl.keystore.password/, name);
  }
  const other = { ...keystore(path.join(FIXTURES, 'keytool-key-password.jks'), 'changeit') };
  assert.match(await load(other), /the private key server has another password: set ssl.key.password$/);
  assert.equal(await load({ ...other, 'ssl.key.password': 'keysecret' }), 'server, authority');
  assert.match(
    await load(keystore(path.join(FIXTURES, 'keytool.jceks'), 'changeit')),
    /JCEKS stores are not supported. Convert it: keytool -importkeystore /,
  );
});

test('trust stores', async () => {
  const own = { ...keystore(file(PEM)), 'ssl.client.auth': 'required' };
  const trust = (name: string, password?: string) => ({
    ...own,
    'ssl.truststore.location': path.join(FIXTURES, name),
    ...(password !== undefined && { 'ssl.truststore.password': password }),
  });
  const good = 'server, Test authority';
  for (const name of ['trust.jks', 'trust.p12', 'trust-openssl.p12']) {
    assert.equal(await load(trust(name, 'changeit')), good, name);
  }
  assert.match(
    await load(trust('trust.jks', 'other')),
    /^ssl.truststore.location=.*set ssl.truststore.password/,
  );
  // Java reads the certificates of a JKS store unchecked if there is no password.
  assert.equal(await load(trust('trust.jks')), good);
  assert.match(await load(trust('trust.p12')), /the password is missing: set ssl.truststore.password$/);
  assert.match(await load(own), /^ssl.client.auth=required needs the authorities/);
});

test('keys and certificates that can’t be used', async () => {
  const other = identity('other');
  const cases: [Record<string, string>, RegExp][] = [
    [{}, /^TLS needs a private key and its certificate: set ssl.keystore.location$/],
    [keystore('/nowhere/a.pem'), /^ssl.keystore.location=\/nowhere\/a.pem: there is no such file$/],
    [keystore(FOLDER), /it is a directory, not a file$/],
    [keystore(file('hello')), /the file is none of PEM, PKCS#12 and JKS$/],
    [keystore(file('')), /the file is none of PEM, PKCS#12 and JKS$/],
    [keystore(file(CHAIN)), /there is no private key, or ssl.keystore.password is missing$/],
    [keystore(file(keyPemOf(other.key) + CHAIN)), /no certificate there belongs to the private key$/],
    [
      keystore(file(PEM.replace('CERTIFICATE-----\nMII', 'CERTIFICATE-----\nMIA'))),
      /certificate 1 is damaged$/,
    ],
    [keystore(file(PEM.replace('KEY-----\nMI', 'KEY-----\nAA'))), /the private key is damaged$/],
    [{ ...keystore(file(PEM)), 'ssl.keystore.key': PEM }, /both have the private key: set only one of them$/],
    [
      { ...keystore(file(PEM)), 'ssl.cipher.suites': 'TLS_AES_128_GCM_SHA256,TLS_RSA_WITH_NULL_MD5' },
      /^ssl.cipher.suites has TLS_RSA_WITH_NULL_MD5, which is unknown or not safe/,
    ],
    [{ ...keystore(file(PEM)), 'ssl.enabled.protocols': 'TLSv1.4' }, /the unknown protocol TLSv1.4/],
    [{ ...keystore(file(PEM)), 'ssl.enabled.protocols': 'TLSv1.1,TLSv1' }, /is not safe any more/],
  ];
  for (const [properties, expected] of cases) assert.match(await load(properties), expected);
  assert.equal(
    await load({ ...keystore(file(PEM)), 'ssl.enabled.protocols': 'TLSv1.2,TLSv1.1,TLSv1' }),
    'server, Test authority',
  );
});

test('a damaged store is an error that names a setting, and never ends the node', async () => {
  const random = new SeededRandom(1);
  const jks = fs.readFileSync(path.join(FIXTURES, 'keytool-ec.jks'));
  const pkcs12 = fs.readFileSync(path.join(FIXTURES, 'openssl-ec.p12'));
  const damaged = [
    ...Array.from({ length: 200 }, () => mutate(jks, random)),
    ...Array.from({ length: 200 }, () => mutate(Buffer.from(PEM), random)),
    // Other damage may ask for billions of rounds to derive a key.
    ...Array.from({ length: 20 }, () => pkcs12.subarray(0, random.below(pkcs12.length))),
  ];
  for (const [index, bytes] of damaged.entries()) {
    const password = index % 2 === 0 ? 'changeit' : undefined;
    assert.match(await load(keystore(file(bytes), password)), /^ssl\.|^server/, String(index));
  }
});

test('a private key in a trust store needs no password', async () => {
  const encrypted = SERVER.key.export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-256-cbc',
    passphrase: 'other',
  });
  for (const location of [path.join(FIXTURES, 'keytool-key-password.jks'), file(`${encrypted}${CHAIN}`)]) {
    const trust = { 'ssl.truststore.location': location, 'ssl.truststore.password': 'changeit' };
    assert.equal(await load({ ...keystore(file(PEM)), ...trust }), 'server, Test authority');
  }
});
