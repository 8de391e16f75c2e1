import assert from 'node:assert/strict';
import net from 'node:net';
import { after, before, beforeEach, test } from 'node:test';
import { NodeAlertTransport } from '../../src/io/node_alert_transport.ts';
import { NotTaken } from '../../src/monitor/alerts/delivery/alert_transport.ts';
import { HookServer } from '../support/hook_server.ts';

const transport = new NodeAlertTransport();
const closed: { close(): unknown }[] = [];
let hook: HookServer;

before(async () => {
  hook = await HookServer.start();
});
beforeEach(() => {
  hook.status = 200;
  hook.headers = {};
  hook.isEchoing = false;
  hook.redirects.clear();
  hook.received.length = 0;
});
after(() => {
  hook.close();
  for (const each of closed) each.close();
});

test('a message is posted as JSON', async () => {
  assert.equal(await transport.post({ url: `${hook.url}/secret`, body: { a: 1 } }), undefined);
  assert.deepEqual(hook.received, [{ path: '/secret', body: { a: 1 } }]);
});

test('an error response is a failure, whose text has no secrets of the URL', async () => {
  hook.status = 404;
  const failure = await transport.post({ url: `${hook.url}/secret`, body: {} });
  assert.equal(failure!.message, `${hook.url} answered 404: answer`);
  hook.isEchoing = true;
  const quoted = await transport.post({ url: `${hook.url}/services/T0/very%20secret`, body: {} });
  assert.equal(quoted!.message, `${hook.url} answered 404: Cannot POST /…/T0/…`);
});

const ANSWERS: readonly (readonly [status: number, isFinal: boolean, isTooLarge: boolean])[] = [
  [400, true, true],
  [401, true, false],
  [404, true, false],
  [413, true, true],
  [408, false, false],
  [429, false, false],
  [500, false, false],
  [503, false, false],
];

for (const [status, isFinal, isTooLarge] of ANSWERS) {
  test(`${status} ${isFinal ? 'is final' : 'may go away'}`, async () => {
    hook.status = status;
    const failure = await transport.post({ url: hook.url, body: {} });
    assert.ok(failure instanceof NotTaken);
    assert.deepEqual([failure.isFinal, failure.isTooLarge], [isFinal, isTooLarge]);
  });
}

test('Retry-After can be in seconds or a date', async () => {
  hook.status = 429;
  const after = async (value: string) => {
    hook.headers = { 'retry-after': value };
    return ((await transport.post({ url: hook.url, body: {} })) as NotTaken).retryAfterMs;
  };
  assert.equal(await after('120'), 120_000);
  const byClock = await after(new Date(Date.now() + 60_000).toUTCString());
  assert.ok(byClock > 50_000 && byClock <= 60_000, String(byClock));
  assert.equal(await after('soon'), 0);
  assert.equal(await after('9999999'), 3_600_000, 'one hour at most');
});

test('the name and password of a URL log in, and are not in any text', async () => {
  const url = hook.url.replace('http://', 'http://ann:p%40ss%3Aword@');
  assert.equal(await transport.post({ url, body: 1 }), undefined);
  const [received] = hook.received;
  const credentials = Buffer.from('ann:p@ss:word').toString('base64');
  assert.equal(received!.authorization, `Basic ${credentials}`);
  const gone = await transport.post({ url: 'http://ann:p%40ss%3Aword@127.0.0.1:1/x', body: 1 });
  assert.match(gone!.message, /^Cannot reach http:\/\/127\.0\.0\.1:1: /);
  assert.ok(!/\bann\b|p@ss|p%40ss/.test(gone!.message), gone!.message);
});

test('a redirect that keeps the method is followed on the same host', async () => {
  hook.redirects.set('/old', { status: 308, location: '/new' });
  assert.equal(await transport.post({ url: `${hook.url}/old`, body: { a: 1 } }), undefined);
  assert.deepEqual(hook.received, [{ path: '/new', body: { a: 1 } }]);
});

for (const [what, status, location, told] of [
  [
    'a redirect that changes the method to GET',
    302,
    '/new',
    /answered 302 .*: it has moved to http:\S+\/new\. /,
  ],
  [
    'a redirect to another host',
    307,
    'http://localhost:1/x',
    /answered 307 .*: it has moved to http:\/\/localhost:1\/x\. /,
  ],
  ['a redirect in a circle', 307, '/old', /answered 307 .*: it has moved to/],
  ['a redirect to an invalid address', 307, 'http://', /with an invalid address/],
] as const) {
  test(`${what} is a failure`, async () => {
    hook.redirects.set('/old', { status, location });
    const failure = await transport.post({ url: `${hook.url}/old`, body: {} });
    assert.ok(failure instanceof NotTaken && failure.isFinal);
    assert.match(failure.message, told);
    assert.deepEqual(hook.received, []);
  });
}

test('a receiver that does not answer times out', async () => {
  const url = (await silentServer('')).replace('smtp:', 'http:');
  const failure = await new NodeAlertTransport({ timeoutMs: 100 }).post({ url, body: {} });
  assert.match(failure!.message, /^Cannot reach /);
});

test('a receiver that does not exist is a failure', async () => {
  const other = await HookServer.start();
  const { url } = other;
  other.close();
  const failure = await transport.post({ url, body: {} });
  assert.match(failure!.message, /^Cannot reach http:\/\/127\.0\.0\.1:\d+: .*ECONNREFUSED/);
});

/** Accepts connections, sends `greeting`, and nothing more. */
async function silentServer(greeting: string): Promise<string> {
  const sockets = new Set<net.Socket>();
  const server = net.createServer(socket => {
    sockets.add(socket);
    socket.on('error', () => {});
    if (greeting !== '') socket.write(greeting);
  });
  closed.push({
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  });
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve));
  return `smtp://127.0.0.1:${(server.address() as net.AddressInfo).port}`;
}

/** Answers as a mail server, and records what it receives. */
async function mailServer(refuses: boolean): Promise<{ url: string; told: string[] }> {
  const told: string[] = [];
  const server = net.createServer(socket => {
    let isData = false;
    socket.setEncoding('utf8');
    socket.on('error', () => {});
    socket.write('220 ready\r\n');
    socket.on('data', chunk => {
      for (const line of String(chunk)
        .split('\r\n')
        .filter(text => text !== '')) {
        told.push(line);
        if (isData) {
          if (line !== '.') continue;
          isData = false;
          socket.write('250 taken\r\n');
        } else if (line === 'DATA') {
          isData = true;
          socket.write('354 go on\r\n');
        } else if (line === 'QUIT') socket.end('221 bye\r\n');
        else
          socket.write(refuses && line.startsWith('RCPT') ? '550 nobody of that name\r\n' : '250 fine\r\n');
      }
    });
  });
  closed.push(server);
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve));
  return { url: `smtp://127.0.0.1:${(server.address() as net.AddressInfo).port}`, told };
}

const MAIL = { subject: '[FIRING:1] BrokerDown', text: 'Broker 1 is not alive.' };

test('a mail is sent', async () => {
  const { url, told } = await mailServer(false);
  const route = { serverUrl: url, from: 'odradek@here', to: ['ops@there', 'more@there'] };
  assert.equal(await transport.mail(MAIL, route), undefined);
  assert.ok(told.includes('MAIL FROM:<odradek@here>'), told.join('\n'));
  assert.ok(told.includes('RCPT TO:<ops@there>') && told.includes('RCPT TO:<more@there>'));
  assert.ok(told.includes('Subject: [FIRING:1] BrokerDown'));
  assert.ok(told.includes('Broker 1 is not alive.'));
});

test('a refused mail is a failure', async () => {
  const { url } = await mailServer(true);
  const failure = await transport.mail(MAIL, { serverUrl: url, from: 'a@b', to: ['nobody@there'] });
  assert.match(failure!.message, /did not accept the mail: .*nobody of that name/);
});

for (const [what, greeting] of [
  ['does not greet', ''],
  ['greets and says nothing more', '220 ready\r\n'],
] as const) {
  test(`a mail server that ${what} times out`, async () => {
    const serverUrl = await silentServer(greeting);
    const impatient = new NodeAlertTransport({ timeoutMs: 100 });
    const startedMs = performance.now();
    const failure = await impatient.mail(MAIL, { serverUrl, from: 'a@b', to: ['c@d'] });
    assert.match(failure!.message, /did not accept the mail/);
    assert.ok(performance.now() - startedMs < 5000);
  });
}

test('the password of a mail server is not in any text', async () => {
  const serverUrl = 'smtp://ann:very-secret@127.0.0.1:1';
  const failure = await transport.mail(MAIL, { serverUrl, from: 'a@b', to: ['c@d'] });
  assert.match(failure!.message, /^smtp:\/\/127\.0\.0\.1:1 did not accept the mail/);
  assert.ok(!failure!.message.includes('very-secret'));
});
