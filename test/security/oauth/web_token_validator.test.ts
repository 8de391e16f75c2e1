import assert from 'node:assert/strict';
import { createHmac, createPublicKey } from 'node:crypto';
import { test } from 'node:test';
import { parseKeySet } from '../../../src/io/jose_key_set.ts';
import { failed } from '../../../src/model/failure.ts';
import type { Web } from '../../../src/model/ports.ts';
import { WebTokenValidator } from '../../../src/security/oauth/web_token_validator.ts';
import { bearerExchange } from '../../../src/security/sasl/bearer_exchange.ts';
import type { OauthValidation } from '../../../src/settings/listener_security.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';
import fc from '../../support/properties.ts';
import { keySet, makeSigningKey, type SigningKey, signToken, tokenOf } from '../../support/web_tokens.ts';

const rsa = makeSigningKey('RS256', 'rsa');
const elliptic = makeSigningKey('ES256', 'elliptic');
const stranger = makeSigningKey('ES256', 'elliptic');

const SETTINGS: OauthValidation = {
  jwksUrl: 'https://login.example.com/keys?secret=1',
  jwksRefreshMs: 3_600_000,
  jwksRetryBackoffMs: 100,
  jwksMaxRetryBackoffMs: 10_000,
  expectedAudience: ['odradek', 'other'],
  expectedIssuer: 'https://login.example.com',
  clockSkewSeconds: 30,
  subClaim: 'sub',
  allowsUnsecured: false,
};

/** A validator with an identity provider whose answers tests choose. */
class Provider {
  readonly time = new SimulatedTime();
  readonly clock = new SimulatedClock(this.time);
  readonly logger = new SimulatedLogger(this.clock);
  readonly validator: WebTokenValidator;
  /** The number of requests for keys. */
  asked = 0;
  answer: () => string;

  constructor(keys: readonly SigningKey[], settings: Partial<OauthValidation> = {}) {
    this.answer = () => keySet(...keys);
    const web: Web = {
      parseKeySet: async text => parseKeySet(text),
      request: async () => {
        this.asked++;
        return { status: 200, text: this.answer() };
      },
    };
    const { clock, logger } = this;
    this.validator = new WebTokenValidator({ settings: { ...SETTINGS, ...settings }, clock, logger, web });
  }

  claims(changes: object = {}): object {
    const seconds = Math.floor(this.clock.nowMs() / 1000);
    const valid = { iss: 'https://login.example.com', aud: 'odradek', sub: 'ann', iat: seconds };
    return { ...valid, exp: seconds + 60, ...changes };
  }

  /** The user, or why the token is refused. */
  async user(token: string): Promise<string> {
    const identity = await this.validator.validate(token);
    return failed(identity) ? identity.message.replace('Cannot accept the token: ', '') : identity.user;
  }
}

test('a token is accepted in every algorithm that signs with a private key', async () => {
  for (const algorithm of ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512']) {
    const provider = new Provider([elliptic, rsa]);
    assert.equal(await provider.user(signToken({ ...rsa, algorithm }, provider.claims())), 'ann', algorithm);
  }
  for (const algorithm of ['ES256', 'ES384', 'ES512']) {
    const key = makeSigningKey(algorithm, 'key');
    const provider = new Provider([rsa, key]);
    assert.equal(await provider.user(signToken(key, provider.claims())), 'ann', algorithm);
  }
});

test('a token without the signature of the provider is refused', async () => {
  const provider = new Provider([rsa, elliptic], { allowsUnsecured: true });
  const claims = provider.claims();
  assert.equal(await provider.user(signToken(stranger, claims)), 'its signature is wrong');
  const [head, , signature] = signToken(elliptic, claims).split('.');
  const [, others] = signToken(elliptic, provider.claims({ sub: 'admin' })).split('.');
  assert.equal(await provider.user(`${head}.${others}.${signature}`), 'its signature is wrong');
  const zeros = tokenOf({ alg: 'ES256', kid: 'elliptic' }, claims, () => Buffer.alloc(64));
  assert.equal(await provider.user(zeros), 'its signature is wrong');

  const publicPem = createPublicKey(rsa.privateKey).export({ type: 'spki', format: 'pem' });
  const forged = tokenOf({ alg: 'HS256', kid: 'rsa' }, claims, signed =>
    createHmac('sha256', publicPem).update(signed).digest(),
  );
  assert.match(await provider.user(forged), /^its algorithm is "HS256"/);
  for (const alg of ['None', undefined, ['RS256'], 'toString']) {
    assert.match(await provider.user(tokenOf({ alg, kid: 'rsa' }, claims)), /^its algorithm is/);
  }
  assert.match(await provider.user(signToken(rsa, claims, { crit: ['exp'] })), /critical/);
  assert.match(
    await provider.user(signToken(rsa, claims, { alg: 'ES256' })),
    /^the identity provider has no key/,
  );
});

test('texts that are not tokens are refused', async () => {
  const provider = new Provider([rsa]);
  const list = Buffer.from('[]').toString('base64url');
  for (const text of [
    '',
    '.',
    '..',
    'a.b',
    'a.b.c',
    'a.b.c.d',
    `${list}.${list}.`,
    '\u0000.\u0000.',
    'é.é.é',
  ]) {
    assert.match(await provider.user(text), /^it is not a JSON Web Token/, text);
  }
});

test('whatever a client sends instead of a token is refused, and nothing fails', async () => {
  const provider = new Provider([elliptic]);
  const depth = 50_000;
  const nested = Buffer.from(`{"alg":${'['.repeat(depth)}${']'.repeat(depth)}}`).toString('base64url');
  assert.match(await provider.user(`${nested}.${nested}.`), /^its algorithm is/);
  const valid = signToken(elliptic, provider.claims());
  const edit = fc.record({
    at: fc.nat(valid.length - 1),
    length: fc.nat(9),
    text: fc.string({ maxLength: 9 }),
  });
  await fc.assert(
    fc.asyncProperty(edit, async ({ at, length, text }) => {
      const changed = valid.slice(0, at) + text + valid.slice(at + length);
      const isAccepted = (await provider.user(changed)) === 'ann';
      assert.ok(!isAccepted || signedBytes(changed).equals(signedBytes(valid)), changed);
    }),
    { seed: 1, numRuns: 1000 },
  );
});

/** The bytes of a token that count. The last characters of its signature have bits that do not. */
function signedBytes(token: string): Buffer {
  const [head = '', body = '', signature = '', ...more] = token.split('.');
  return Buffer.concat([Buffer.from([head, body, ...more].join('.')), Buffer.from(signature, 'base64url')]);
}

test('a token needs an expiry, a time of issue, a user, and the expected issuer and audience', async () => {
  const provider = new Provider([elliptic]);
  const seconds = Math.floor(provider.clock.nowMs() / 1000);
  const cases: readonly (readonly [object, string | RegExp])[] = [
    [{ aud: ['x', 'other'] }, 'ann'],
    [{ exp: seconds - 29 }, 'ann'],
    [{ exp: seconds - 30 }, /^it expired at/],
    [{ exp: undefined }, /^the claim exp/],
    [{ exp: '9999999999' }, /^the claim exp/],
    [{ exp: 1e300 }, 'ann'],
    [{ iat: undefined }, /^the claim iat/],
    [{ nbf: seconds + 30 }, 'ann'],
    [{ nbf: seconds + 31 }, /^it is not valid before/],
    [{ nbf: 'x' }, /^the claim nbf/],
    [{ iss: undefined }, /^its issuer/],
    [{ iss: 'https://login.example.com/' }, /^its issuer/],
    [{ aud: undefined }, /^its audience/],
    [{ aud: 'odradek2' }, /^its audience/],
    [{ sub: undefined }, /^the claim sub/],
    [{ sub: ' ' }, /^the claim sub/],
    [{ sub: ['ann'] }, /^the claim sub/],
  ];
  for (const [changes, expected] of cases) {
    const user = await provider.user(signToken(elliptic, provider.claims(changes)));
    if (typeof expected === 'string') assert.equal(user, expected, JSON.stringify(changes));
    else assert.match(user, expected);
  }
  const open = new Provider([elliptic], { expectedAudience: [], expectedIssuer: undefined, subClaim: 'azp' });
  const token = signToken(elliptic, open.claims({ aud: undefined, iss: undefined, azp: 'app' }));
  assert.equal(await open.user(token), 'app');
});

test('a token that names no key is tried with those that fit', async () => {
  const other = makeSigningKey('ES256', 'other');
  const provider = new Provider([other, rsa, elliptic]);
  assert.equal(await provider.user(signToken(elliptic, provider.claims(), { kid: undefined })), 'ann');
  const unknown = signToken(makeSigningKey('ES256', 'x'), provider.claims(), { kid: undefined });
  assert.equal(await provider.user(unknown), 'its signature is wrong');
});

test('keys that are short, secret or for encryption verify nothing', async () => {
  const short = makeSigningKey('RS256', 'short', 1024);
  const encrypting = { ...rsa, entry: { ...rsa.entry, use: 'enc' } };
  const limited = { ...elliptic, entry: { ...elliptic.entry, alg: 'ES384' } };
  const provider = new Provider([short, encrypting, limited]);
  for (const key of [short, encrypting, limited]) {
    assert.match(await provider.user(signToken(key, provider.claims())), /has no key/);
  }
});

test('an unknown key makes the node read the keys once, and then only after a pause', async () => {
  const provider = new Provider([rsa]);
  assert.match(
    await provider.user(signToken(elliptic, provider.claims())),
    /has no key with the id "elliptic"/,
  );
  assert.equal(provider.asked, 2);
  provider.answer = () => keySet(rsa, elliptic);
  const many = Array.from({ length: 50 }, () => provider.user(signToken(elliptic, provider.claims())));
  assert.match((await Promise.all(many)).join(), /has no key/);
  assert.equal(provider.asked, 2);
  await provider.time.advance(10_000);
  assert.equal(await provider.user(signToken(elliptic, provider.claims())), 'ann');
  assert.equal(provider.asked, 3);
  assert.equal(await provider.user(signToken(rsa, provider.claims())), 'ann');
  assert.equal(provider.asked, 3);
});

test('keys are read again after the refresh time, and the old ones stay while that fails', async () => {
  const provider = new Provider([elliptic]);
  await provider.time.advance(3_599_000);
  assert.equal(provider.asked, 1);
  provider.answer = () => '<html>';
  await provider.time.advance(1_000);
  assert.equal(provider.asked, 2);
  assert.equal(await provider.user(signToken(elliptic, provider.claims())), 'ann');
  // 100, 200, 400 and 800 ms after the one before.
  await provider.time.advance(1_500);
  assert.equal(provider.asked, 6);
  // After 1.6, 3.2 and 6.4 s, and then every 10 s.
  await provider.time.advance(60_000);
  assert.equal(provider.asked, 6 + 3 + 4);
  const warnings = provider.logger.lines.filter(({ level }) => level === 'warn');
  assert.deepEqual(
    warnings.map(({ fields }) => fields),
    [{ source: 'https://login.example.com/keys', error: 'the answer is not a JSON Web Key Set' }],
  );
  provider.answer = () => keySet(rsa);
  await provider.time.advance(10_000);
  assert.equal(await provider.user(signToken(rsa, provider.claims())), 'ann');
  provider.validator.stop();
  const { asked } = provider;
  await provider.time.advance(4_000_000);
  assert.equal(provider.asked, asked);
});

test('without an address for keys, signed and unsecured tokens are refused', async () => {
  for (const jwksUrl of [
    undefined,
    'http://login.example.com/keys',
    'ftp://login.example.com',
    'keys.json',
  ]) {
    const provider = new Provider([elliptic], { jwksUrl });
    const refused = await provider.user(signToken(elliptic, provider.claims()));
    assert.match(refused, /there are no keys|has no key/);
    assert.match(await provider.user(tokenOf({ alg: 'none' }, provider.claims())), /no keys|it is unsigned/);
    assert.equal(provider.asked, 0);
  }
});

test('unsecured tokens are accepted only where the settings allow them', async () => {
  const provider = new Provider([], {
    jwksUrl: undefined,
    allowsUnsecured: true,
    expectedAudience: [],
    expectedIssuer: undefined,
  });
  assert.equal(await provider.user(tokenOf({ alg: 'none' }, provider.claims())), 'ann');
  assert.match(await provider.user(tokenOf({ alg: 'none' }, provider.claims({ exp: 1 }))), /^it expired/);
  assert.match(await provider.user(signToken(elliptic, provider.claims())), /^it is signed/);
});

test('a client learns that its token is unsigned, but no other reason', async () => {
  const provider = new Provider([elliptic], { allowsUnsecured: true });
  const refusalOf = async (token: string) => {
    const exchange = bearerExchange(provider.validator);
    await exchange.next(Buffer.from(`n,,\x01auth=Bearer ${token}\x01\x01`));
    const answer = await exchange.next(Buffer.from('\x01'));
    return 'refused' in answer ? answer : assert.fail('accepted');
  };
  const unsigned = await refusalOf(tokenOf({ alg: 'none', kid: 'elliptic' }, provider.claims()));
  assert.match(unsigned.refused, /it is unsigned/);
  assert.equal(unsigned.isPublic, true);
  assert.equal((await refusalOf(signToken(elliptic, provider.claims({ aud: 'x' })))).isPublic, false);
});

test('keys are read from an http:// address that is allowed', async () => {
  const jwksUrl = 'http://login.example.com/keys';
  const provider = new Provider([elliptic], { jwksUrl, allowedUrls: [jwksUrl] });
  assert.equal(await provider.user(signToken(elliptic, provider.claims())), 'ann');
});
