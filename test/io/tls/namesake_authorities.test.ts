import assert from 'node:assert/strict';
import { sign } from 'node:crypto';
import { test } from 'node:test';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';
import { certificatePemOf, type Identity } from '../../../src/cli/secure/certificates.ts';
import { NodeNetwork } from '../../../src/io/node_network.ts';
import { connectTls } from '../../../src/io/tls/connect_tls.ts';
import { loadCredentials } from '../../../src/io/tls/credentials.ts';
import type { Connection, ConnectionHandler } from '../../../src/model/ports.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';
import { clientSettings, identity, inline, serverSettings } from './tls_files.ts';

const network = new NodeNetwork(new SimulatedLogger(new SimulatedClock(new SimulatedTime())));
const IDLE: ConnectionHandler = { data() {}, drained() {}, closed() {} };
const OLD = identity('CA', []);
const NEW = identity('CA', []);

type Change = (fields: x509.TBSCertificate) => void;

function resigned(owner: Identity, authority: Identity, ...changes: Change[]): Identity {
  const { signatureAlgorithm, tbsCertificate } = AsnConvert.parse(owner.certificate, x509.Certificate);
  for (const change of changes) change(tbsCertificate);
  const signature = sign('sha256', Buffer.from(AsnConvert.serialize(tbsCertificate)), authority.key);
  const signatureValue = Uint8Array.from(signature).buffer;
  const whole = new x509.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue });
  return { ...owner, certificate: Buffer.from(AsnConvert.serialize(whole)) };
}

/** Replaces an extension by a critical one, or removes it. */
function extension(extnID: string, value?: object): Change {
  return fields => {
    fields.extensions = new x509.Extensions([...fields.extensions!].filter(each => each.extnID !== extnID));
    if (value === undefined) return;
    const extnValue = new OctetString(AsnConvert.serialize(value));
    fields.extensions.push(new x509.Extension({ extnID, extnValue, critical: true }));
  };
}

const expired: Change = fields => {
  fields.validity = new x509.Validity({ notBefore: new Date(0), notAfter: new Date(1000) });
};

/** A certificate that names its CA by the subject alone. */
const issued = (authority: Identity, ...changes: Change[]) =>
  resigned(
    identity('peer', undefined, authority),
    authority,
    extension(x509.id_ce_authorityKeyIdentifier),
    ...changes,
  );

const trusting = (authorities: readonly Identity[]) => ({
  'ssl.truststore.certificates': authorities.map(each => certificatePemOf(each.certificate)).join(''),
});

/** The subjects of the clients whose bytes have reached a server. The client writes before the handshake. */
async function served(server: Identity, client: Identity, authorities = [OLD, NEW]): Promise<unknown[]> {
  const subjects: unknown[] = [];
  let closed = () => {};
  const ended = new Promise<void>(resolve => {
    closed = resolve;
  });
  const accept = (connection: Connection): ConnectionHandler => ({
    ...IDLE,
    closed,
    data() {
      subjects.push(connection.peerSubject);
      connection.write([Buffer.from('answer')]);
    },
  });
  const trust = trusting(authorities);
  const tls = serverSettings({ ...inline(server), ...trust, 'ssl.client.auth': 'required' });
  const listener = await network.listen('127.0.0.1', 0, accept, tls);
  const settings = clientSettings({ ...inline(client), ...trust });
  const place = { host: '127.0.0.1', port: listener.port };
  const socket = connectTls(place, await loadCredentials(settings, 'client'), settings);
  socket
    .on('error', () => {})
    .on('data', () => socket.destroy())
    .write('hello');
  await ended;
  socket.destroy();
  await listener.close();
  return subjects;
}

test('clients and servers of two CAs with one subject trust each other', async () => {
  for (const server of [OLD, NEW]) {
    for (const client of [OLD, NEW])
      assert.deepEqual(await served(issued(server), issued(client)), ['CN=peer']);
  }
});

test('a second CA of the same subject excuses no fault of a certificate', async () => {
  const good = issued(OLD);
  const faulty = {
    'a third CA of that subject': issued(identity('CA', [])),
    'another CA': issued(identity('Other', [])),
    expired: issued(NEW, expired),
    purpose: issued(
      NEW,
      extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage([x509.id_kp_codeSigning])),
    ),
    usage: issued(NEW, extension(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.cRLSign))),
    'unknown critical extension': issued(NEW, extension('1.2.3.4', new x509.BasicConstraints())),
  };
  for (const [fault, peer] of Object.entries(faulty)) {
    assert.deepEqual(await served(good, peer), [], `client: ${fault}`);
    assert.deepEqual(await served(peer, good), [], `server: ${fault}`);
  }
  for (const authority of [OLD, NEW]) {
    assert.deepEqual(await served(issued(authority, extension(x509.id_ce_subjectAltName)), good), []);
  }
});

test('the second CA must be a valid CA without name constraints', async () => {
  const base = new x509.GeneralName({ dNSName: 'example.com' });
  const permittedSubtrees = new x509.GeneralSubtrees([new x509.GeneralSubtree({ base })]);
  for (const change of [
    expired,
    extension(x509.id_ce_basicConstraints, new x509.BasicConstraints()),
    extension(x509.id_ce_nameConstraints, new x509.NameConstraints({ permittedSubtrees })),
  ]) {
    const authorities = [OLD, resigned(NEW, NEW, change)];
    assert.deepEqual(await served(issued(OLD), issued(OLD), authorities), ['CN=peer']);
    assert.deepEqual(await served(issued(OLD), issued(NEW), authorities), []);
  }
});

test('a connection to a server of a third CA fails with its cause', async t => {
  const stranger = serverSettings(inline(issued(identity('CA', []))));
  const listener = await network.listen('127.0.0.1', 0, () => IDLE, stranger);
  t.after(() => listener.close());
  await assert.rejects(
    network.connect('127.0.0.1', listener.port, 30_000, () => IDLE, clientSettings(trusting([OLD, NEW]))),
    /not signed by the trusted authority of that name/,
  );
});
