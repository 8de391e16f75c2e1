import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import tls from 'node:tls';
import { type Identity, makeIdentity, pemOf } from '../../../src/cli/secure/certificates.ts';
import { NodeNetwork } from '../../../src/io/node_network.ts';
import type { Connection, Listener } from '../../../src/model/ports.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';
import { until } from '../../support/until.ts';
import { AUTHORITY, clientSettings, identity, serverSettings, TRUSTED } from './tls_files.ts';

const FOLDER = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-renewal-'));
after(() => fs.rmSync(FOLDER, { recursive: true }));

const logger = new SimulatedLogger(new SimulatedClock(new SimulatedTime()));
const network = new NodeNetwork(logger);
const echo = (connection: Connection) => ({
  data: (chunk: Buffer) => connection.write([Buffer.from(chunk)]),
  drained() {},
  closed() {},
});

/** The serial number of the certificate that the listener shows. */
async function shown({ port }: Listener): Promise<string> {
  const socket = tls.connect({ port, host: '127.0.0.1', ca: pemOf(AUTHORITY) });
  await once(socket, 'secureConnect');
  const { serialNumber } = socket.getPeerX509Certificate()!;
  socket.destroy();
  return serialNumber;
}

const settingsOf = (location: string, more = {}) =>
  serverSettings({ 'ssl.keystore.location': location, ...more });

/** Secrets in Kubernetes: the file is a link through `..data`, which is replaced. */
function mount(folder: string, owner: Identity | string): string {
  const version = fs.mkdtempSync(path.join(folder, '..version'));
  fs.writeFileSync(path.join(version, 'tls.pem'), typeof owner === 'string' ? owner : pemOf(owner));
  const link = path.join(folder, '..new');
  fs.symlinkSync(path.basename(version), link);
  fs.renameSync(link, path.join(folder, '..data'));
  const file = path.join(folder, 'tls.pem');
  if (!fs.existsSync(file)) fs.symlinkSync('..data/tls.pem', file);
  return file;
}

test('new files are used for new connections, and open ones stay', async () => {
  const folder = fs.mkdtempSync(path.join(FOLDER, 'mount'));
  const file = mount(folder, identity('server'));
  const listener = await network.listen('127.0.0.1', 0, echo, settingsOf(file));
  const first = await shown(listener);
  let answers = '';
  const handler = {
    drained() {},
    closed: () => assert.fail('closed'),
    data: (chunk: Buffer) => (answers += chunk),
  };
  const open = await network.connect('127.0.0.1', listener.port, 30_000, () => handler, clientSettings());

  mount(folder, identity('server'));
  await until(async () => (await shown(listener)) !== first);
  const second = await shown(listener);
  assert.equal(listener.tls!.problem, undefined);

  mount(folder, 'half a fi');
  await until(() => listener.tls!.problem !== undefined);
  assert.match(listener.tls!.problem!, /tls\.pem: the file is none of PEM, PKCS#12 and JKS$/);
  assert.equal(await shown(listener), second);
  assert.ok(logger.lines.some(line => JSON.stringify(line).includes('the old ones stay in use')));

  mount(folder, identity('somebody else'));
  await until(() => listener.tls!.problem!.includes('ssl.allow.dn.changes'));
  assert.equal(await shown(listener), second);

  mount(folder, identity('server'));
  await until(() => listener.tls!.problem === undefined);
  assert.notEqual(await shown(listener), second);
  open.write([Buffer.from('still')]);
  await until(() => answers === 'still');
  handler.closed = () => undefined as never;
  open.destroy();
  await listener.close();
});

test('a refused file is read again when only its ctime changes, as after chown', async context => {
  const file = path.join(fs.mkdtempSync(path.join(FOLDER, 'owner')), 'tls.pem');
  const write = (content: string) => {
    fs.writeFileSync(file, content);
    fs.utimesSync(file, 1000, 1000);
  };
  fs.writeFileSync(file, pemOf(identity('server')));
  const listener = await network.listen('127.0.0.1', 0, echo, settingsOf(file));
  context.after(() => listener.close());
  const first = await shown(listener);
  const renewed = pemOf(identity('server'));
  // Root can read any file, so invalid content of the same size stands in for a wrong owner.
  write('x'.repeat(renewed.length));
  await until(() => listener.tls!.problem !== undefined);
  write(renewed);
  await until(() => listener.tls!.problem === undefined);
  assert.notEqual(await shown(listener), first);
});

test('settings can change while the listener is open', async () => {
  const file = (name: string, owner: Identity) => {
    const place = path.join(FOLDER, name);
    fs.writeFileSync(place, pemOf(owner));
    return place;
  };
  const before = file('before.pem', identity('server'));
  const listener = await network.listen('127.0.0.1', 0, echo, settingsOf(before));
  const { tls: own } = listener;
  assert.equal(own!.certificates[0]!.subject, 'CN=server');
  const days = (own!.certificates[0]!.validUntilMs - Date.now()) / 86_400_000;
  assert.ok(days > 29 && days < 31, String(days));

  const fewer = file('fewer.pem', identity('server', ['localhost']));
  await assert.rejects(
    own!.change(settingsOf(fewer)),
    /lacks IP Address:127.0.0.1, .*ssl.allow.san.changes=true/,
  );
  await own!.change(settingsOf(fewer, { 'ssl.allow.san.changes': 'true' }));
  const other = file('other.pem', identity('other'));
  await assert.rejects(own!.change(settingsOf(other)), /is for CN=other, the old one for CN=server: /);
  assert.match(own!.problem!, /is for CN=other/);
  await own!.change(settingsOf(other, { 'ssl.allow.dn.changes': 'true' }));
  assert.equal(own!.problem, undefined);
  assert.equal(own!.certificates[0]!.subject, 'CN=other');

  const later = path.join(FOLDER, 'later.pem');
  await assert.rejects(own!.change(settingsOf(later)), /later\.pem: there is no such file$/);
  fs.writeFileSync(later, pemOf(identity('other')));
  await until(() => own!.problem === undefined);

  await own!.change(settingsOf(other, { ...TRUSTED, 'ssl.client.auth': 'required' }));
  const socket = tls.connect({ port: listener.port, host: '127.0.0.1', ca: pemOf(AUTHORITY) });
  const [error] = await once(socket, 'error');
  assert.match(error.code, /CERTIFICATE_REQUIRED/);
  await listener.close();
});

test('a certificate that other nodes would not trust is refused', async () => {
  const strangers = identity('Other authority', []);
  const inline = (authority?: Identity) => ({
    'ssl.keystore.key': pemOf(identity('node', undefined, authority)),
  });
  const trusting = { 'ssl.truststore.certificates': pemOf(AUTHORITY) };
  const both = { 'ssl.truststore.certificates': pemOf(AUTHORITY) + pemOf(strangers) };
  const first = serverSettings({ ...inline(), ...trusting });
  const listener = await network.listen('127.0.0.1', 0, echo, first);
  const change = (properties: Record<string, string>) => listener.tls!.change(serverSettings(properties));
  await change({ ...inline(), ...trusting });
  await assert.rejects(
    change({ ...inline(strangers), ...trusting }),
    /^NetworkError: The trust store has the auth/,
  );
  await change({ ...inline(strangers), ...both });
  await listener.close();
});

test('a node starts with an expired certificate, but takes no new one that has expired', async () => {
  const nowMs = Date.now() - 40 * 86_400_000;
  const late = makeIdentity({ name: 'node', nowMs, days: 30, hosts: ['localhost'] }, AUTHORITY);
  const inline = (owner: Identity) => serverSettings({ 'ssl.keystore.key': pemOf(owner) });
  const listener = await network.listen('127.0.0.1', 0, echo, inline(late));
  const { level, fields } = logger.lines.at(-1)!;
  assert.equal(level, 'error');
  assert.match(String(fields['error']), /^the certificate of CN=node expired on .*: replace it$/);
  await listener.tls!.change(inline(identity('node')));
  await assert.rejects(
    listener.tls!.change(inline(late)),
    /of no use: the certificate of CN=node expired on/,
  );
  await listener.close();
});

test('a client uses the newest files', async () => {
  const file = path.join(FOLDER, 'trust.pem');
  fs.writeFileSync(file, pemOf(identity('Other authority', [])));
  const inFile = path.join(FOLDER, 'server.pem');
  fs.writeFileSync(inFile, pemOf(identity('server')));
  const listener = await network.listen('127.0.0.1', 0, echo, settingsOf(inFile));
  const settings = clientSettings({ 'ssl.truststore.location': file });
  const connect = () => network.connect('127.0.0.1', listener.port, 30_000, echo, settings);
  await assert.rejects(connect(), /signed by no trusted authority/);
  fs.writeFileSync(file, pemOf(AUTHORITY) + pemOf(AUTHORITY));
  (await connect()).destroy();
  await listener.close();
});
