import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failed } from '../../../src/model/failure.ts';
import type { WebAnswer, WebRequest } from '../../../src/model/ports.ts';
import type { TokenSource } from '../../../src/model/security.ts';
import { LoginTokens } from '../../../src/security/oauth/login_tokens.ts';
import { parseWebToken } from '../../../src/security/oauth/web_token.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';
import { tokenOf } from '../../support/web_tokens.ts';

const SOURCE: TokenSource = {
  endpointUrl: 'https://login.example.com/token',
  clientId: 'app',
  clientSecret: 'hush',
  scope: 'read write',
  options: new Map([['extension_tenant', 'blue']]),
};

/** Tokens from an identity provider whose answers tests choose. */
class Provider {
  readonly time = new SimulatedTime();
  readonly clock = new SimulatedClock(this.time);
  readonly requests: WebRequest[] = [];
  readonly tokens: LoginTokens;
  answer: () => Partial<WebAnswer> = () => ({ text: '{}' });

  constructor() {
    const request = async (asked: WebRequest) => {
      this.requests.push(asked);
      return { status: 200, text: '', ...this.answer() };
    };
    this.tokens = new LoginTokens({ clock: this.clock, web: { request } });
  }

  /** A token that is valid for an hour. */
  fresh(): string {
    return tokenOf({ alg: 'RS256' }, { exp: this.clock.nowMs() / 1000 + 3600 });
  }

  /** The text of the token, or why there is none. */
  async get(source: TokenSource): Promise<string> {
    const token = await this.tokens.token(source);
    return failed(token) ? token.message : token.value;
  }
}

test('tokens come from the endpoint of the provider for the credentials of the client', async () => {
  const provider = new Provider();
  const value = provider.fresh();
  provider.answer = () => ({ text: JSON.stringify({ access_token: value }) });
  const token = await provider.tokens.token(SOURCE);
  assert.deepEqual(token, { value, extensions: new Map([['tenant', 'blue']]) });
  const [request] = provider.requests;
  assert.deepEqual(
    [request?.url, request?.body, request?.headers?.['authorization']],
    [
      'https://login.example.com/token',
      'grant_type=client_credentials&scope=read%20write',
      `Basic ${Buffer.from('app:hush').toString('base64')}`,
    ],
  );
});

test('a token is used until it is old, and longer while there is no new one', async () => {
  const provider = new Provider();
  const first = provider.fresh();
  provider.answer = () => ({ text: JSON.stringify({ access_token: first }) });
  const both = await Promise.all([provider.get(SOURCE), provider.get(SOURCE)]);
  assert.deepEqual(both, [first, first]);
  await provider.time.advance(0.79 * 3_600_000);
  assert.equal(await provider.get(SOURCE), first);
  assert.equal(provider.requests.length, 1);
  provider.answer = () => ({ status: 503 });
  await provider.time.advance(0.02 * 3_600_000);
  assert.equal(await provider.get(SOURCE), first);
  assert.equal(provider.requests.length, 2);
  await provider.time.advance(0.2 * 3_600_000);
  assert.match(await provider.get(SOURCE), /^Cannot get a token from .*: it answered with the status 503$/);
  // Tokens of other forms tell their lifetime beside them.
  provider.answer = () => ({ text: JSON.stringify({ access_token: 'opaque', expires_in: 10 }) });
  assert.equal(await provider.get(SOURCE), 'opaque');
  await provider.time.advance(7_000);
  await provider.get(SOURCE);
  assert.equal(provider.requests.length, 4);
});

test('errors say what to do, without secrets', async () => {
  const provider = new Provider();
  const text = JSON.stringify({ error: 'invalid_client', error_description: 'no such client' });
  provider.answer = () => ({ status: 401, text });
  assert.match(await provider.get({ ...SOURCE }), /status 401: invalid_client: no such client$/);
  assert.match(await provider.get({ ...SOURCE, clientSecret: undefined }), /client\.secret$/);
  const asked = provider.requests.length;
  for (const endpointUrl of ['http://login.example.com/token?key=hush', 'ftp://x', 'token']) {
    const refused = await provider.get({ ...SOURCE, endpointUrl });
    assert.match(refused, /^Cannot get a token/);
    assert.doesNotMatch(refused, /hush/);
  }
  assert.equal(provider.requests.length, asked);
});

test('tokens come from files, which may change', async () => {
  const provider = new Provider();
  const source = { ...SOURCE, endpointUrl: 'file:///run/token' };
  provider.answer = () => ({ text: ' a\n' });
  assert.equal(await provider.get(source), 'a');
  provider.answer = () => ({ text: 'b' });
  assert.equal(await provider.get(source), 'b');
  provider.answer = () => ({ text: '\n' });
  assert.match(await provider.get(source), /the file is empty$/);
});

test('clients make unsecured tokens from their options', async () => {
  const provider = new Provider();
  const options = new Map([
    ['unsecuredLoginStringClaim_sub', 'ann'],
    ['unsecuredLoginNumberClaim_level', '3'],
    ['unsecuredLoginListClaim_groups', '|a|b'],
    ['unsecuredLoginLifetimeSeconds', '60'],
    ['unsecuredLoginExtension_tenant', 'blue'],
    ['extension_other', 'x'],
  ]);
  const token = await provider.tokens.token({ ...SOURCE, endpointUrl: undefined, options });
  assert.ok(!failed(token));
  assert.deepEqual(token.extensions, new Map([['tenant', 'blue']]));
  const parsed = parseWebToken(token.value);
  assert.ok(!failed(parsed));
  const iat = provider.clock.nowMs() / 1000;
  assert.deepEqual(parsed.header, { alg: 'none' });
  assert.deepEqual(parsed.claims, { iat, exp: iat + 60, sub: 'ann', level: 3, groups: ['a', 'b'] });
  assert.deepEqual(provider.requests, []);
});

test('requests for tokens use the allowed addresses and the trust store of the JAAS options', async () => {
  const provider = new Provider();
  provider.answer = () => ({ text: '{"access_token":"a"}' });
  await provider.get({ ...SOURCE, options: new Map([['ssl.truststore.location', '/ca.pem']]) });
  assert.equal(provider.requests[0]?.tls?.truststore.location, '/ca.pem');
  const endpointUrl = 'http://login.example.com/token';
  assert.equal(await provider.get({ ...SOURCE, endpointUrl, allowedUrls: [endpointUrl] }), 'a');
});
