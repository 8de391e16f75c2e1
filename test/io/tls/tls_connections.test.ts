import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { mock, test } from 'node:test';
import tls from 'node:tls';
import { certificatePemOf, type Identity, keyPemOf, pemOf } from '../../../src/cli/secure/certificates.ts';
import { NodeNetwork } from '../../../src/io/node_network.ts';
import { realTimers } from '../../../src/io/real_timers.ts';
import { type Connection, type ConnectionHandler, NetworkError } from '../../../src/model/ports.ts';
import { principalOfCertificate } from '../../../src/security/names/principal_of_certificate.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';
import { AUTHORITY, clientSettings, identity, inline, serverSettings, TRUSTED } from './tls_files.ts';

const network = new NodeNetwork(new SimulatedLogger(new SimulatedClock(new SimulatedTime())));
const SERVER = identity('server');
const STRANGERS = identity('Other authority', []);
const ALICE = identity('alice', ['alice']);
const MALLORY = identity('mallory', ['mallory'], STRANGERS);

interface Served {
  readonly port: number;
  /** The principals of clients whose bytes arrived, and the errors of connections that ended. */
  readonly events: string[];
  close(): Promise<void>;
}

/** A listener that answers each chunk. */
async function serve(properties: Record<string, string> = {}, owner = SERVER): Promise<Served> {
  const events: string[] = [];
  const settings = serverSettings({ ...inline(owner), ...TRUSTED, ...properties });
  const accept = (connection: Connection): ConnectionHandler => ({
    data: chunk => {
      const { peerSubject } = connection;
      const principal = peerSubject && principalOfCertificate(peerSubject, ['DEFAULT']);
      events.push(`${principal ?? 'User:ANONYMOUS'}: ${chunk}`);
      connection.write([Buffer.from('answer')]);
    },
    drained() {},
    closed: error => events.push(error?.message ?? 'closed'),
  });
  const listener = await network.listen('127.0.0.1', 0, accept, settings);
  return { port: listener.port, events, close: () => listener.close() };
}

/** Connects with Node's own TLS, and sends a request at once. @returns the answer, or the code of the error */
async function ask({ port }: Served, own?: Identity, options: tls.ConnectionOptions = {}): Promise<string> {
  const socket = tls.connect({
    port,
    host: '127.0.0.1',
    ca: certificatePemOf(AUTHORITY.certificate),
    ...(own && { key: keyPemOf(own.key), cert: certificatePemOf(own.certificate) }),
    ...options,
  });
  socket.write('hello');
  const answer = await new Promise<string>(resolve => {
    socket.on('data', chunk => resolve(String(chunk)));
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    socket.on('close', () => resolve('closed'));
  });
  socket.destroy();
  return answer;
}

async function refused(attempt: Promise<Connection>, expected: RegExp): Promise<void> {
  await assert.rejects(attempt, error => {
    assert.ok(error instanceof NetworkError, String(error));
    assert.equal(error.code, 'ETLS');
    assert.match(error.message, expected);
    return true;
  });
}

const IDLE: ConnectionHandler = { data() {}, drained() {}, closed() {} };

test('clients without a certificate, with a good one and with a bad one', async () => {
  const cases = [
    ['none', undefined, 'answer', 'User:ANONYMOUS: hello'],
    ['none', ALICE, 'answer', 'User:ANONYMOUS: hello'],
    ['requested', undefined, 'answer', 'User:ANONYMOUS: hello'],
    ['requested', ALICE, 'answer', 'User:CN=alice: hello'],
    [
      'requested',
      MALLORY,
      'closed',
      /^TLS with the other side failed: its certificate is signed by no trusted authority/,
    ],
    ['required', ALICE, 'answer', 'User:CN=alice: hello'],
    [
      'required',
      MALLORY,
      'closed',
      /^TLS with the other side failed: its certificate is signed by no trusted authority/,
    ],
    [
      'required',
      undefined,
      'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED',
      /^TLS with the other side failed: a client certificate is required/,
    ],
  ] as const;
  for (const [clientAuth, client, answer, event] of cases) {
    const served = await serve({ 'ssl.client.auth': clientAuth });
    assert.equal(await ask(served, client), answer, `${clientAuth} ${client?.name}`);
    while (served.events.length === 0) await new Promise(setImmediate);
    if (typeof event === 'string') assert.equal(served.events[0], event);
    else assert.match(served.events[0]!, event);
    await served.close();
  }
});

test('a resumed session has the certificate of the first one', async () => {
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    const served = await serve({ 'ssl.client.auth': 'required' });
    let session: Buffer | undefined;
    const connect = async (): Promise<boolean> => {
      const socket = tls.connect({
        port: served.port,
        host: '127.0.0.1',
        maxVersion,
        ca: certificatePemOf(AUTHORITY.certificate),
        key: keyPemOf(ALICE.key),
        cert: certificatePemOf(ALICE.certificate),
        session,
      });
      socket.on('session', ticket => {
        session = ticket;
      });
      socket.write('hello');
      await once(socket, 'data');
      const isReused = socket.isSessionReused();
      socket.destroy();
      return isReused;
    };
    assert.equal(await connect(), false);
    assert.equal(await connect(), true);
    const requests = served.events.filter(event => event.includes('hello'));
    assert.deepEqual(requests, ['User:CN=alice: hello', 'User:CN=alice: hello']);
    await served.close();
  }
});

test('a refused client can not resume its session', async () => {
  for (const [maxVersion, clientAuth] of [
    ['TLSv1.2', 'requested'],
    ['TLSv1.3', 'requested'],
    ['TLSv1.3', 'required'],
  ] as const) {
    const served = await serve({ 'ssl.client.auth': clientAuth });
    let session: Buffer | undefined;
    const options = { maxVersion, checkServerIdentity: () => undefined };
    for (let attempt = 1; attempt <= 3; attempt++) {
      const socket = tls.connect({
        ...options,
        port: served.port,
        host: '127.0.0.1',
        ca: certificatePemOf(AUTHORITY.certificate),
        key: keyPemOf(MALLORY.key),
        cert: certificatePemOf(MALLORY.certificate),
        session,
      });
      socket.on('session', ticket => {
        session = ticket;
      });
      socket.on('error', () => {});
      socket.write('hello');
      socket.resume();
      while (served.events.length < attempt) await new Promise(setImmediate);
    }
    for (const event of served.events)
      assert.match(event, /^TLS with the other side failed: its certificate/);
    await served.close();
  }
});

test('whoever connects checks the name of the server', async () => {
  const served = await serve();
  const connect = (host: string, properties = {}) =>
    network.connect(host, served.port, 30_000, () => IDLE, clientSettings({ ...TRUSTED, ...properties }));
  for (const host of ['localhost', '127.0.0.1']) (await connect(host)).destroy();
  const named = await serve({}, identity('server', ['broker-1.example']));
  const elsewhere = (properties = {}) =>
    network.connect(
      '127.0.0.1',
      named.port,
      30_000,
      () => IDLE,
      clientSettings({ ...TRUSTED, ...properties }),
    );
  await refused(
    elsewhere(),
    /^Cannot connect to 127\.0\.0\.1:\d+ with TLS: its certificate is not for this host \(DNS:broker-1\.example\)/,
  );
  (await elsewhere({ 'ssl.endpoint.identification.algorithm': '' })).destroy();
  await served.close();
  await named.close();
});

test('servers that are not trusted, or speak no TLS', async () => {
  const served = await serve();
  const connect = (port: number, properties: Record<string, string>) =>
    network.connect('127.0.0.1', port, 30_000, () => IDLE, clientSettings(properties));
  const others = { 'ssl.truststore.certificates': pemOf(STRANGERS) };
  await refused(connect(served.port, others), /its certificate is signed by no trusted authority/);
  // Without a trust store the public authorities count.
  await refused(connect(served.port, {}), /its certificate is signed by no trusted authority/);
  await refused(
    connect(served.port, { 'ssl.truststore.location': '/nowhere/trust.p12' }),
    /^ssl\.truststore\.location=\/nowhere\/trust\.p12: there is no such file$/,
  );
  const plain = net.createServer(socket => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
  await once(plain.listen(0, '127.0.0.1'), 'listening');
  await refused(connect((plain.address() as net.AddressInfo).port, TRUSTED), /it does not use TLS there/);
  plain.close();
  await served.close();
});

test('protocols and cipher suites are those of the settings', async () => {
  const served = await serve({
    'ssl.enabled.protocols': 'TLSv1.2',
    'ssl.cipher.suites': 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256',
  });
  assert.match(await ask(served, undefined, { minVersion: 'TLSv1.3' }), /EPROTO|PROTOCOL_VERSION/);
  const socket = tls.connect({ port: served.port, host: '127.0.0.1', ca: pemOf(AUTHORITY) });
  await once(socket, 'secureConnect');
  assert.equal(socket.getCipher().standardName, 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256');
  socket.destroy();
  await served.close();
});

test('a client that speaks no TLS is told apart, and passes nothing on', async () => {
  const served = await serve();
  const socket = net.connect(served.port, '127.0.0.1');
  socket.on('error', () => {});
  socket.write(Buffer.from('0000001a00120003000000010004746573740000', 'hex'));
  await once(socket, 'close');
  while (served.events.length === 0) await new Promise(setImmediate);
  assert.match(served.events[0]!, /^TLS with the other side failed: it does not use TLS there/);
  await served.close();
});

test('pausing before the end of the handshake does not stop it', async () => {
  let accepted: Connection | undefined;
  let received = 0;
  const listener = await network.listen(
    '127.0.0.1',
    0,
    connection => {
      accepted = connection;
      connection.pause();
      return { ...IDLE, data: chunk => (received += chunk.length) };
    },
    serverSettings(inline(SERVER)),
  );
  const client = await network.connect('127.0.0.1', listener.port, 30_000, () => IDLE, clientSettings());
  client.write([Buffer.alloc(100_000)]);
  for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
  assert.ok(received <= 16_384, `${received} bytes`);
  accepted!.resume();
  while (received < 100_000) await new Promise(setImmediate);
  client.destroy();
  await listener.close();
});

test('a client that never finishes the handshake is disconnected', async () => {
  const { setTimeout: original } = realTimers;
  const quick = mock.method(realTimers, 'setTimeout', (callback: () => void, delayMs: number) =>
    original(callback, delayMs / 300),
  );
  try {
    const served = await serve();
    const socket = net.connect(served.port, '127.0.0.1');
    await once(socket.resume(), 'close');
    while (served.events.length === 0) await new Promise(setImmediate);
    assert.equal(served.events[0], 'TLS with the other side failed: no handshake within 30 seconds');
    await served.close();
  } finally {
    quick.mock.restore();
  }
});
