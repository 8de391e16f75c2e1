import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { type EndedLogin, LoginGate } from '../../src/broker/authentication/login_gate.ts';
import { RequestMemory } from '../../src/broker/requests/request_memory.ts';
import type { ClientInfo } from '../../src/handlers/request_context.ts';
import { Metadata } from '../../src/messages/03_metadata.ts';
import { SaslHandshake } from '../../src/messages/17_sasl_handshake.ts';
import { ApiVersions } from '../../src/messages/18_api_versions.ts';
import { SaslAuthenticate } from '../../src/messages/36_sasl_authenticate.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { MAX_LOGIN_REQUESTS, MAX_LOGIN_WAITING_BYTES } from '../../src/model/limits.ts';
import { decodeResponse, encodeRequest, encodeResponse } from '../../src/protocol/framing.ts';
import type { Api, MessageInput, MessageOf } from '../../src/protocol/schema.ts';
import { bytesOf } from '../../src/protocol/writer.ts';
import { bearerExchange } from '../../src/security/sasl/bearer_exchange.ts';
import { plainExchange } from '../../src/security/sasl/plain_exchange.ts';
import { ScramServer } from '../../src/security/sasl/scram_server.ts';
import type { ListenerSasl } from '../../src/settings/listener_security.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { mutate } from '../support/mutate.ts';

const SASL: ListenerSasl = {
  mechanisms: ['PLAIN', 'SCRAM-SHA-256'],
  plainUsers: new Map([
    ['alice', 'pencil'],
    ['bob', 'pen'],
  ]),
  maxReauthMs: new Map(),
  maxReceiveBytes: 524_288,
  oauth: undefined,
};
const NO_CREDENTIALS = { scram: () => undefined, token: () => undefined };

let time: SimulatedTime;
let client: ClientInfo;
let gate: LoginGate;
let memory: RequestMemory;
let ended: EndedLogin[];
/** The reasons for which the gate closed the connection. */
let closed: string[];
let isLimited: boolean;

/** Accepts every token of the form `EXPIRY.USER`. */
const validate = async (token: string) => ({
  user: token.split('.')[1] ?? '',
  expiryMs: Number.parseInt(token, 10),
});

const textFrame = (text: string) => ({ chunks: [Buffer.from(text)], sizeBytes: text.length });

/** Answers ApiVersions with an error if it is in an unknown version. */
function versionsFor(frame: Buffer) {
  const version = frame.readInt16BE(2);
  const isKnown = version >= 0 && version <= 5;
  const errorCode = isKnown ? Errors.NONE : Errors.UNSUPPORTED_VERSION;
  return encodeResponse(ApiVersions, isKnown ? version : 0, 7, { errorCode, apiKeys: [] });
}

function make(sasl: Partial<ListenerSasl> = {}): void {
  const scram = new ScramServer({ credentials: () => NO_CREDENTIALS, random: new SeededRandom(1) });
  client = {
    connectionId: 'TEST-1',
    listenerName: 'TEST',
    listenerKind: 'broker',
    host: '10.0.0.1',
    principal: 'User:ANONYMOUS',
    softwareName: '',
    softwareVersion: '',
  };
  memory = new RequestMemory(100_000);
  ended = [];
  closed = [];
  isLimited = true;
  gate = new LoginGate({
    client,
    clock: new SimulatedClock(time),
    sasl: () => ({ ...SASL, ...sasl }),
    failureDelayMs: 100,
    memory,
    begin: mechanism => {
      if (mechanism === 'PLAIN') return plainExchange(SASL.plainUsers);
      if (mechanism === 'OAUTHBEARER') return bearerExchange({ validate });
      return scram.begin('SCRAM-SHA-256');
    },
    accept: frame => ({
      isPipelined: false,
      description: {},
      run: () => ({
        frame:
          frame.readInt16BE(0) === ApiVersions.key
            ? versionsFor(frame)
            : textFrame(`served ${frame.readInt16BE(0)}`),
        muteMs: 0,
      }),
      done: () => {},
    }),
    limited: isLoggedIn => {
      isLimited = !isLoggedIn;
    },
    ended: login => ended.push(login),
    expired: () => closed.push('expired'),
    close: reason => closed.push(reason),
  });
  gate.opened();
}

beforeEach(() => {
  time = new SimulatedTime();
  make();
});

interface Sent {
  /** The bytes of the answer without their size; undefined if there is none. */
  readonly answer: Buffer | undefined;
  readonly close: string | undefined;
}

/** Sends a frame, and waits for the answer. */
async function send(frame: Buffer): Promise<Sent> {
  const request = gate.accept(frame);
  if (typeof request === 'string') return { answer: undefined, close: request };
  const outcome = await time.run(Promise.resolve(request.run()));
  if ('close' in outcome) return { answer: undefined, close: outcome.close };
  outcome.sent?.(true);
  return {
    answer: outcome.frame && bytesOf(outcome.frame).subarray(4),
    close: outcome.closeReason,
  };
}

function frameOf<A extends Api>(api: A, version: number, body: MessageInput<A['request']>): Buffer {
  const { chunks } = encodeRequest(api, version, { correlationId: 7, clientId: 'test' }, body);
  return Buffer.concat(chunks).subarray(4);
}

async function ask<A extends Api>(api: A, version: number, body: MessageInput<A['request']>) {
  const { answer, close } = await send(frameOf(api, version, body));
  assert.ok(answer !== undefined, close);
  const response = decodeResponse(api, version, answer) as MessageOf<A['response']>;
  assert.ok(!failed(response), String(response));
  return { ...response, close };
}

const METADATA = frameOf(Metadata, 12, {
  topics: null,
  includeClusterAuthorizedOperations: false,
  includeTopicAuthorizedOperations: false,
});
const choose = (mechanism: string, version = 1) => ask(SaslHandshake, version, { mechanism });
const prove = (text: string, version = 2) => ask(SaslAuthenticate, version, { authBytes: Buffer.from(text) });
const serves = async () => (await send(METADATA)).answer?.toString();

test('requests are served after the login', async () => {
  const unknown = frameOf(ApiVersions, 3, {});
  unknown.writeInt16BE(99, 2);
  assert.equal((await send(unknown)).close, undefined);
  assert.equal((await ask(ApiVersions, 3, {})).errorCode, Errors.NONE);
  assert.deepEqual(await choose('PLAIN'), {
    errorCode: 0,
    mechanisms: ['PLAIN', 'SCRAM-SHA-256'],
    close: undefined,
  });
  assert.equal(isLimited, true);
  const { errorCode, sessionLifetimeMs } = await prove('\0alice\0pencil');
  assert.deepEqual([errorCode, sessionLifetimeMs], [Errors.NONE, 0n]);
  assert.equal(client.principal, 'User:alice');
  assert.equal(client.isTokenAuthenticated, false);
  assert.equal(isLimited, false);
  assert.equal(await serves(), 'ed 3');
  const login = { mechanism: 'PLAIN', principal: 'User:alice', refused: undefined, isRenewal: false };
  assert.deepEqual(ended, [login]);
  await time.advance(60_000);
  assert.deepEqual(closed, []);
});

test('a wrong password is answered after a delay, with a text that does not tell which users exist', async () => {
  const texts: (string | null)[] = [];
  for (const message of ['\0alice\0wrong', '\0nobody\0wrong', 'bob\0alice\0pencil']) {
    make();
    await choose('PLAIN');
    const beforeMs = time.nowMs;
    const { errorCode, errorMessage } = await prove(message);
    assert.equal(time.nowMs - beforeMs, 100);
    assert.equal(errorCode, Errors.SASL_AUTHENTICATION_FAILED);
    assert.deepEqual(closed, []);
    await time.advance(500);
    assert.deepEqual(closed, ['it could not log in']);
    assert.equal(client.principal, 'User:ANONYMOUS');
    texts.push(errorMessage);
  }
  assert.deepEqual(
    new Set(texts),
    new Set(['Authentication failed due to invalid credentials with SASL mechanism PLAIN']),
  );
  assert.equal(ended[0]?.refused, 'the client asked to act as another user');
});

test('a client learns which mechanisms are enabled', async () => {
  for (const mechanism of ['GSSAPI', 'plain', '', 'SCRAM-SHA-512']) {
    make();
    const { errorCode, mechanisms } = await choose(mechanism);
    assert.equal(errorCode, Errors.UNSUPPORTED_SASL_MECHANISM);
    assert.deepEqual(mechanisms, ['PLAIN', 'SCRAM-SHA-256']);
    assert.equal((await send(METADATA)).close, 'it could not log in');
  }
});

test('any other request before the login closes the connection and is not decoded', async () => {
  assert.match((await send(METADATA)).close ?? '', /before it logged in/);
  await choose('PLAIN');
  assert.match((await send(METADATA)).close ?? '', /before it logged in/);
  for (const frame of [
    Buffer.alloc(0),
    Buffer.of(0),
    Buffer.of(0, 17),
    frameOf(SaslHandshake, 1, { mechanism: '' }).subarray(0, 12),
  ]) {
    make();
    assert.ok((await send(frame)).close !== undefined);
  }
});

test('the steps of a login have one order', async () => {
  assert.equal((await prove('\0alice\0pencil')).errorCode, Errors.ILLEGAL_SASL_STATE);
  make();
  await choose('PLAIN');
  assert.equal((await choose('PLAIN')).errorCode, Errors.ILLEGAL_SASL_STATE);
  make();
  await send(frameOf(ApiVersions, 3, {}));
  assert.match((await send(frameOf(ApiVersions, 3, {}))).close ?? '', /ApiVersions again/);
  make();
  await choose('PLAIN');
  assert.match((await send(frameOf(ApiVersions, 3, {}))).close ?? '', /ApiVersions again/);
});

test('an old client sends the messages of the mechanism as bare frames', async () => {
  assert.equal((await choose('PLAIN', 0)).errorCode, Errors.NONE);
  assert.deepEqual(await send(Buffer.from('\0alice\0pencil')), { answer: Buffer.alloc(0), close: undefined });
  assert.equal(await serves(), 'ed 3');
  make();
  await choose('PLAIN', 0);
  assert.deepEqual(await send(Buffer.from('\0alice\0wrong')), {
    answer: undefined,
    close: 'it could not log in',
  });
});

test('a client that does not log in is closed', async () => {
  await choose('PLAIN');
  await time.advance(29_999);
  assert.deepEqual(closed, []);
  await time.advance(1);
  assert.match(closed.join(), /did not log in within 30 s/);
});

test('a client has to log in again before its session ends', async () => {
  make({ maxReauthMs: new Map([['PLAIN', 10_000]]) });
  await choose('PLAIN');
  assert.equal((await prove('\0alice\0pencil')).sessionLifetimeMs, 10_000n);
  await time.advance(9_000);
  assert.equal(await serves(), 'ed 3');
  await choose('PLAIN');
  assert.equal((await prove('\0alice\0pencil')).sessionLifetimeMs, 10_000n);
  assert.equal(ended.at(-1)?.isRenewal, true);
  await time.advance(9_999);
  assert.equal(await serves(), 'ed 3');
  await time.advance(1);
  assert.match((await send(METADATA)).close ?? '', /session has ended/);
  assert.deepEqual(closed, ['expired']);
  // Even then it may still log in.
  assert.equal((await choose('PLAIN')).errorCode, Errors.NONE);
});

test('a client that logs in again keeps its user and its mechanism', async () => {
  make({ maxReauthMs: new Map([['PLAIN', 10_000]]) });
  await choose('PLAIN');
  await prove('\0alice\0pencil');
  // The handler of SaslHandshake refuses it if it comes within a second, or if the session does not end.
  assert.equal((await send(frameOf(SaslHandshake, 1, { mechanism: 'PLAIN' }))).answer?.toString(), 'ed 17');
  await time.advance(1000);
  await choose('PLAIN');
  const other = await prove('\0bob\0pen');
  assert.equal(other.errorCode, Errors.SASL_AUTHENTICATION_FAILED);
  assert.match(other.errorMessage ?? '', /must keep its user/);
  assert.equal(client.principal, 'User:alice');

  make({ mechanisms: ['PLAIN', 'OAUTHBEARER'], maxReauthMs: new Map([['PLAIN', 10_000]]) });
  await choose('PLAIN');
  await prove('\0alice\0pencil');
  await time.advance(1000);
  await choose('OAUTHBEARER');
  const { errorMessage } = await prove(bearer(60_000));
  assert.match(errorMessage ?? '', /must keep its user and its SASL mechanism/);
});

test('a user whose name could not be sent to the controller is refused', async () => {
  make({ mechanisms: ['OAUTHBEARER'] });
  await choose('OAUTHBEARER');
  const { errorMessage } = await prove(bearer(60_000, 'x'.repeat(32_768)));
  assert.match(errorMessage ?? '', /principal is longer than/);
  assert.equal(client.principal, 'User:ANONYMOUS');
});

/** The message of OAUTHBEARER with a token that expires after this time. */
const bearer = (lifetimeMs: number, user = 'alice') =>
  `n,,\x01auth=Bearer ${new SimulatedClock(time).nowMs() + lifetimeMs}.${user}\x01\x01`;

test('a session ends with the credentials of the client', async () => {
  const maxReauthMs = new Map([['OAUTHBEARER', 10_000]] as const);
  for (const [lifetimeMs, expected] of [
    [4_000, 4_000n],
    [20_000, 10_000n],
  ] as const) {
    make({ mechanisms: ['OAUTHBEARER'], maxReauthMs });
    await choose('OAUTHBEARER');
    assert.equal((await prove(bearer(lifetimeMs))).sessionLifetimeMs, expected);
  }
  make({ mechanisms: ['OAUTHBEARER'] });
  await choose('OAUTHBEARER');
  assert.equal((await prove(bearer(1e22))).sessionLifetimeMs, 0n);
  make({ mechanisms: ['OAUTHBEARER'] });
  await choose('OAUTHBEARER');
  const expired = await prove(bearer(0));
  assert.deepEqual([expired.errorCode, expired.errorMessage], [58, 'The credentials have expired']);
});

test('unknown versions of the login close the connection', async () => {
  for (const api of [SaslHandshake, SaslAuthenticate] as const) {
    make();
    const request = frameOf(SaslHandshake, 1, { mechanism: 'PLAIN' });
    request.writeInt16BE(api.key, 0);
    request.writeInt16BE(9, 2);
    assert.ok((await send(request)).close !== undefined);
  }
});

test('clients that have not logged in share a limited memory', () => {
  gate.held(MAX_LOGIN_WAITING_BYTES + 1);
  assert.deepEqual(closed, []);
  memory.add(100_000);
  gate.held(MAX_LOGIN_WAITING_BYTES);
  assert.deepEqual(closed, []);
  gate.held(MAX_LOGIN_WAITING_BYTES + 1);
  assert.equal(closed.length, 1);
  gate.closed();
  assert.equal(memory.usedBytes, 100_000);
});

test('damaged messages of a login are answered or close the connection', async () => {
  const random = new SeededRandom(36);
  const scram = 'n,,n=alice,r=fyko+d2lbbFgONRv9qkxdawL';
  const proof = `c=biws,r=fyko+d2lbbFgONRv9qkxdawL,p=${Buffer.alloc(32).toString('base64')}`;
  let answers = 0;
  for (let round = 0; round < 1500; round++) {
    make();
    const mechanism = random.chance(0.5) ? 'PLAIN' : 'SCRAM-SHA-256';
    const messages = mechanism === 'PLAIN' ? ['\0alice\0wrong'] : [scram, proof];
    const frames = [
      frameOf(ApiVersions, 3, {}),
      frameOf(SaslHandshake, random.below(2), { mechanism }),
      ...messages.map(text => frameOf(SaslAuthenticate, random.below(3), { authBytes: Buffer.from(text) })),
    ];
    const damaged = random.below(frames.length);
    for (const [index, frame] of frames.entries()) {
      const bytes = index === damaged ? mutate(frame, random) : frame;
      const { answer, close } = await send(bytes).catch(error => {
        throw new Error(`${bytes.toString('hex')} as message ${index} of ${mechanism}`, { cause: error });
      });
      if (answer !== undefined) answers++;
      if (close !== undefined) break;
    }
    assert.equal(client.principal, 'User:ANONYMOUS');
    gate.closed();
    assert.equal(memory.usedBytes, 0);
  }
  assert.ok(answers > 1500, `${answers} answers`);
});

test('a login has few requests', async () => {
  let close: string | undefined;
  let count = 0;
  // Unknown versions are answered, so that clients find one that is known.
  while (close === undefined && count < 1000) {
    const request = frameOf(ApiVersions, 3, {});
    request.writeInt16BE(99, 2);
    ({ close } = await send(request));
    count++;
  }
  assert.equal(count, MAX_LOGIN_REQUESTS + 1);
});
