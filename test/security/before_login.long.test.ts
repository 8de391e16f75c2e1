import assert from 'node:assert/strict';
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { test } from 'node:test';
import { hashPassword } from '../../src/admin/password_hash.ts';
import { makeIdentity } from '../../src/cli/secure/certificates.ts';
import { parseKeySet } from '../../src/io/jose_key_set.ts';
import { SaslHandshake } from '../../src/messages/17_sasl_handshake.ts';
import { ApiVersions } from '../../src/messages/18_api_versions.ts';
import { SaslAuthenticate } from '../../src/messages/36_sasl_authenticate.ts';
import { API_BY_KEY } from '../../src/messages/apis.ts';
import { failed } from '../../src/model/failure.ts';
import type { Web } from '../../src/model/ports.ts';
import { decodeRequestBody, decodeRequestHeader, encodeRequest } from '../../src/protocol/framing.ts';
import type { Api } from '../../src/protocol/schema.ts';
import { parseVersions } from '../../src/protocol/versions.ts';
import { subjectOf } from '../../src/security/names/distinguished_name.ts';
import { principalOfCertificate } from '../../src/security/names/principal_of_certificate.ts';
import { WebTokenValidator } from '../../src/security/oauth/web_token_validator.ts';
import { bearerExchange } from '../../src/security/sasl/bearer_exchange.ts';
import { plainExchange } from '../../src/security/sasl/plain_exchange.ts';
import type { SaslExchange } from '../../src/security/sasl/sasl_exchange.ts';
import { ScramServer } from '../../src/security/sasl/scram_server.ts';
import { saltPassword, scramCredential } from '../../src/security/scram_credential.ts';
import type { OauthValidation } from '../../src/settings/listener_security.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { MonitoredNode } from '../support/monitored_node.ts';
import { mutate } from '../support/mutate.ts';
import { keySet, makeSigningKey, signToken, tokenOf } from '../support/web_tokens.ts';

/* For any bytes before a login, a node answers or refuses, quickly, and keeps little of them. */

const SALTING = { salt: Buffer.from('salt'), iterations: 4096 };
const credential = scramCredential(
  'SCRAM-SHA-256',
  saltPassword('SCRAM-SHA-256', 'pencil', SALTING),
  SALTING,
);
const scram = new ScramServer({
  credentials: () => ({
    scram: (_mechanism, user) => (user === 'alice' ? credential : undefined),
    token: () => undefined,
  }),
  random: new SeededRandom(1),
});

const clock = new SimulatedClock(new SimulatedTime());
const signing = makeSigningKey('ES256', 'key');
const VALIDATION: OauthValidation = {
  jwksUrl: 'https://login.example.com/keys',
  jwksRefreshMs: 3_600_000,
  jwksRetryBackoffMs: 100,
  jwksMaxRetryBackoffMs: 10_000,
  expectedAudience: [],
  expectedIssuer: undefined,
  clockSkewSeconds: 30,
  subClaim: 'sub',
  allowsUnsecured: false,
};
const web: Web = {
  parseKeySet: async text => parseKeySet(text),
  request: async () => ({ status: 200, text: keySet(signing) }),
};
const validatorWith = (settings: Partial<OauthValidation>) =>
  new WebTokenValidator({
    settings: { ...VALIDATION, ...settings },
    clock,
    logger: new SimulatedLogger(clock),
    web,
  });
const signed = validatorWith({});
/** Accepts what the claims say, so that damaged claims are read. */
const unsecured = validatorWith({ jwksUrl: undefined, allowsUnsecured: true });

const seconds = clock.nowMs() / 1000;
const claims = { sub: 'alice', aud: ['odradek'], iat: seconds, nbf: seconds, exp: seconds + 60 };
const bearer = (token: string) => `n,a=alice,\x01auth=Bearer ${token}\x01traceId=123\x01\x01`;

interface Decoder {
  /** Messages that are damaged, in the order in which one client sends them. */
  readonly conversations: readonly (readonly Buffer[])[];
  /** Starts a new client. */
  readonly begin: () => (bytes: Buffer) => unknown;
  /** By default that of `sasl.server.max.receive.size`. */
  readonly maxBytes?: number;
}

const saslDecoder = (begin: () => SaslExchange, ...messages: string[]): Decoder => ({
  conversations: [messages.map(message => Buffer.from(message))],
  begin: () => {
    const exchange = begin();
    return async bytes => {
      const answer = await exchange.next(bytes);
      assert.ok('refused' in answer || answer.bytes.length <= bytes.length + 300);
    };
  },
});

function* loginRequests(): Generator<Buffer[]> {
  const requester = { correlationId: 7, clientId: 'test' };
  for (const api of [ApiVersions, SaslHandshake, SaslAuthenticate] as readonly Api[]) {
    const { lowest, highest } = parseVersions(api.request.versions);
    for (let version = lowest; version <= highest; version++) {
      yield [Buffer.concat(encodeRequest(api, version, requester, {}).chunks).subarray(4)];
    }
  }
}

const DECODERS: Readonly<Record<string, Decoder>> = {
  requests: {
    conversations: [...loginRequests()],
    begin: () => frame => {
      const request = decodeRequestHeader(frame, API_BY_KEY);
      if (!failed(request)) decodeRequestBody(request.api, request.version, request.body);
    },
  },
  PLAIN: saslDecoder(() => plainExchange(new Map([['alice', 'pencil']])), 'alice\0alice\0pen'),
  SCRAM: saslDecoder(
    () => scram.begin('SCRAM-SHA-256'),
    'n,a=ali=2Cce,m=x,n=ali=2Cce,r=fyko+d2lbbFgONRv9qkxdawL,tokenauth=true',
    `c=biws,r=fyko+d2lbbFgONRv9qkxdawL,ext=1,p=${Buffer.alloc(32).toString('base64')}`,
  ),
  'signed tokens': saslDecoder(() => bearerExchange(signed), bearer(signToken(signing, claims))),
  'unsecured tokens': saslDecoder(() => bearerExchange(unsecured), bearer(tokenOf({ alg: 'none' }, claims))),
  'claims of tokens': {
    conversations: [[Buffer.from(JSON.stringify(claims))]],
    begin: () => async json => {
      const [head] = tokenOf({ alg: 'none' }, {}).split('.');
      await unsecured.validate(`${head}.${json.toString('base64url')}.`);
    },
  },
  'names in certificates': {
    // OpenSSL accepts no longer ones.
    maxBytes: 102_400,
    conversations: [[makeIdentity({ name: 'alice', days: 1, nowMs: Date.now(), hosts: ['a'] }).certificate]],
    begin: () => bytes =>
      principalOfCertificate(subjectOf(bytes) ?? '', [
        { pattern: 'CN=(.*?),.*', replacement: '$1', letters: 'kept' },
        'DEFAULT',
      ]),
  },
};

const ROUNDS = 1_500;

test('damaged messages are answered or refused', async () => {
  const random = new SeededRandom(7);
  for (const [name, { begin, conversations }] of Object.entries(DECODERS)) {
    for (let round = 0; round < ROUNDS; round++) {
      const decode = begin();
      for (const message of conversations[round % conversations.length]!) {
        const bytes = random.chance(0.2) ? message : mutate(message, random);
        try {
          await decode(bytes);
        } catch (error) {
          throw new Error(`${name}: ${bytes.toString('hex')}`, { cause: error });
        }
      }
    }
  }
});

const MAX_BYTES = 524_288;
/** Far above what any message takes on a slow machine. Work that grows with the square of the size takes minutes. */
const MAX_CPU_US = 3_000_000;
const MAX_HEAP_BYTES = 64_000_000;
const PARTS = ['\0', '\x01', ',', '=', 'a', ' ', '.', '[', '=2C', ',a=b', 'auth=Bearer a\x01', '\xff', 'é'];

test('the largest messages take little time and memory', async () => {
  const random = new SeededRandom(8);
  for (const [name, { begin, conversations, maxBytes = MAX_BYTES }] of Object.entries(DECODERS)) {
    for (const part of PARTS) {
      for (const size of [8_000, maxBytes]) {
        for (const message of conversations.flat().slice(0, 8)) {
          // The part is repeated somewhere in a message, or from there to its end.
          const at = random.below(message.length);
          const end = random.chance(0.5) ? message.subarray(at) : Buffer.alloc(0);
          const middle = Buffer.alloc(size - at - end.length, part, 'latin1');
          const bytes = Buffer.concat([message.subarray(0, at), middle, end]);
          const before = process.cpuUsage();
          const heldBytes = process.memoryUsage().heapUsed;
          await begin()(bytes);
          const { user, system } = process.cpuUsage(before);
          const what = `${name} with ${size} bytes of ${JSON.stringify(part)} at ${at}`;
          assert.ok(user + system < MAX_CPU_US, `${what}: ${(user + system) / 1000} ms`);
          assert.ok(process.memoryUsage().heapUsed - heldBytes < MAX_HEAP_BYTES, what);
        }
      }
    }
  }
});

test('a header with very many tagged fields is refused before they are read (CVE-2026-111115)', () => {
  const [frame] = [...loginRequests()][3]!;
  assert.equal(frame!.readInt16BE(2), 3);
  const header = frame!.subarray(0, 2 + 2 + 4 + 2 + 'test'.length);
  const counts = { '20 million': '80dac409', '200,000': 'c09a0c' };
  for (const [text, count] of Object.entries(counts)) {
    const fields = Buffer.alloc(MAX_BYTES, Buffer.of(5, 0));
    const heldBytes = process.memoryUsage().heapUsed;
    const request = decodeRequestHeader(
      Buffer.concat([header, Buffer.from(count, 'hex'), fields]),
      API_BY_KEY,
    );
    assert.ok(failed(request), text);
    assert.match(request.message, /tagged fields/);
    assert.ok(process.memoryUsage().heapUsed - heldBytes < 1_000_000, text);
  }
});

test('passwords are compared in constant time, also those of unknown users (CVE-2021-38153)', async context => {
  const compare = context.mock.method(crypto, 'timingSafeEqual');
  syncBuiltinESMExports();
  try {
    for (const user of ['alice', 'nobody']) {
      await plainExchange(new Map([['alice', 'pencil']])).next(Buffer.from(`\0${user}\0pencils`));
      assert.equal(compare.mock.callCount(), 1, `PLAIN for ${user}`);
      const exchange = scram.begin('SCRAM-SHA-256');
      const challenge = await exchange.next(Buffer.from(`n,,n=${user},r=abc`));
      assert.ok('bytes' in challenge);
      const [nonce] = challenge.bytes.toString().split(',');
      const proof = Buffer.alloc(32).toString('base64');
      assert.ok('refused' in (await exchange.next(Buffer.from(`c=biws,${nonce},p=${proof}`))));
      assert.equal(compare.mock.callCount(), 2, `SCRAM for ${user}`);
      compare.mock.resetCalls();
    }
  } finally {
    compare.mock.restore();
    syncBuiltinESMExports();
  }
});

test('damaged logins at the console are refused', async () => {
  const user = `ann:admin:${await hashPassword('correct horse')}`;
  const node = await MonitoredNode.start(`console.auth=${user}`);
  const body = Buffer.from(JSON.stringify({ user: 'ann', password: 'correct horse', wantsToken: true }));
  const json = { 'content-type': 'application/json' };
  const logIn = (bytes: Buffer) =>
    node.app.request('/api/v1/login', { method: 'POST', headers: json, body: new Uint8Array(bytes) });
  const { token } = (await (await logIn(body)).json()) as { token: string };
  const credentials = Buffer.from('ann:correct horse').toString('base64');
  const headers = [`Bearer ${token}`, `Basic ${credentials}`].map(text => Buffer.from(text));
  const random = new SeededRandom(9);
  const statuses = new Set<number>();
  for (let round = 0; round < 200; round++) {
    const header = mutate(headers[round % headers.length]!, random);
    // Others can't be sent.
    const authorization = header.toString('latin1').replace(/[^\x20-\x7e\x80-\xff]/g, '');
    const cookie = `odradek_session=${authorization.replace(/^\w+ /, '')}`;
    const answers = [
      await node.app.request('/api/v1/cluster', { headers: { authorization } }),
      await node.app.request('/api/v1/cluster', { headers: { cookie } }),
      await logIn(mutate(body, random)),
    ];
    for (const { status } of answers) {
      assert.ok(status < 500, `${status} for ${authorization}`);
      statuses.add(status);
    }
  }
  assert.ok(statuses.has(401) && statuses.has(400), [...statuses].join());
  await node.stop();
});
