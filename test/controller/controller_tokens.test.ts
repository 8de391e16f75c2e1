import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { test } from 'node:test';
import { MetadataCredentials } from '../../src/controller/security/metadata_credentials.ts';
import type { BrokerServices } from '../../src/handlers/broker_services.ts';
import type { RequestContext } from '../../src/handlers/request_context.ts';
import { handleDescribeDelegationToken } from '../../src/handlers/security/41_describe_delegation_token.ts';
import {
  CreateDelegationTokenRequest,
  CreateDelegationTokenResponse,
} from '../../src/messages/38_create_delegation_token.ts';
import { RenewDelegationTokenRequest } from '../../src/messages/39_renew_delegation_token.ts';
import { ExpireDelegationTokenRequest } from '../../src/messages/40_expire_delegation_token.ts';
import {
  DescribeDelegationTokenRequest,
  DescribeDelegationTokenResponse,
} from '../../src/messages/41_describe_delegation_token.ts';
import { tokenRecord } from '../../src/metadata/image/delegation_tokens_image.ts';
import { encodeMetadataRecord } from '../../src/metadata/metadata_record.ts';
import { ERROR_NAMES, type ErrorCode } from '../../src/model/error_codes.ts';
import { Failure, failed } from '../../src/model/failure.ts';
import { MAX_TOKENS_OF_USER } from '../../src/model/limits.ts';
import { ALLOW_ALL } from '../../src/security/authorizer.ts';
import { saltPassword, scramCredential } from '../../src/security/scram_credential.ts';
import { TokenPasswords } from '../../src/security/token_passwords.ts';
import { answered, Harness, request } from './harness.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const SECRET = ['delegation.token.secret.key=hush'];
const passwords = new TokenPasswords('hush');

const nameOf = (code: number) => ERROR_NAMES.get(code as ErrorCode);
const user = (principalName: string) => ({ principalType: 'User', principalName });

interface Wish {
  readonly owner?: string;
  readonly renewers?: readonly string[];
  readonly maxLifetimeMs?: number;
}

async function create(harness: Harness, requester: string, wish: Wish = {}) {
  const { maxLifetimeMs = -1, owner = requester, renewers = [] } = wish;
  const asked = request(CreateDelegationTokenRequest, {
    ownerPrincipalType: null,
    ownerPrincipalName: null,
    renewers: renewers.map(user),
    maxLifetimeMs: BigInt(maxLifetimeMs),
  });
  const from = { owner: `User:${owner}`, requester: `User:${requester}` };
  const token = answered(
    CreateDelegationTokenResponse,
    await harness.controller.createDelegationToken(asked, from),
  );
  await harness.settle();
  return token;
}

/** The time until the token expires, or the error. */
async function renew(harness: Harness, requester: string, hmac: Buffer, renewPeriodMs = -1) {
  const asked = request(RenewDelegationTokenRequest, { hmac, renewPeriodMs: BigInt(renewPeriodMs) });
  const answer = await harness.controller.renewDelegationToken(asked, `User:${requester}`);
  await harness.settle();
  if (failed(answer)) return nameOf(answer.code);
  return Number(answer.expiryTimestampMs) - harness.clock.nowMs();
}

async function expire(harness: Harness, requester: string, hmac: Buffer, periodMs: number) {
  const asked = request(ExpireDelegationTokenRequest, { hmac, expiryTimePeriodMs: BigInt(periodMs) });
  const answer = await harness.controller.expireDelegationToken(asked, `User:${requester}`);
  await harness.settle();
  if (failed(answer)) return nameOf(answer.code);
  return Number(answer.expiryTimestampMs) - harness.clock.nowMs();
}

interface Client {
  readonly listener?: string;
  readonly isTokenAuthenticated?: boolean;
  readonly owners?: readonly string[];
  /** The principals whose tokens the client may see by its rights. */
  readonly sees?: readonly string[];
}

function describe(harness: Harness, requester: string, client: Client = {}) {
  const { isTokenAuthenticated = false, listener = 'SASL', owners, sees } = client;
  const asked = request(DescribeDelegationTokenRequest, { owners: owners?.map(user) ?? null });
  const listeners = ['PLAINTEXT', 'SSL', 'SASL'].map(name => ({
    name,
    securityProtocol: name === 'SASL' ? 'SASL_SSL' : name,
  }));
  const services = {
    metadata: harness.publisher,
    settings: { listeners },
    tokenPasswords: passwords,
    authorizer: {
      ...ALLOW_ALL,
      isEnabled: true,
      allows: (_from: unknown, operation: string, _type: string, name: string) =>
        operation === 'DESCRIBE_TOKENS' && sees?.includes(name) === true,
    },
  } as unknown as BrokerServices;
  const context = {
    handler: { api: { name: 'DescribeDelegationToken' } },
    client: { principal: `User:${requester}`, listenerName: listener, isTokenAuthenticated },
  } as unknown as RequestContext;
  const answer = answered(
    DescribeDelegationTokenResponse,
    handleDescribeDelegationToken(asked, context, services),
  );
  if (answer.errorCode !== 0) return nameOf(answer.errorCode);
  return answer.tokens.map(({ hmac, tokenId, principalName }) => {
    assert.deepEqual(hmac, passwords.of(tokenId));
    return principalName;
  });
}

test('a token lives as long as the settings and the client allow', async () => {
  const harness = await new Harness({ settings: SECRET }).lead();
  const nowMs = BigInt(harness.clock.nowMs());
  const token = await create(harness, 'ann', { renewers: ['bob'] });
  assert.deepEqual(token.hmac, createHmac('sha512', 'hush').update(token.tokenId).digest());
  assert.deepEqual(
    [token.principalName, token.tokenRequesterPrincipalName, token.issueTimestampMs],
    ['ann', 'ann', nowMs],
  );
  assert.equal(token.expiryTimestampMs, nowMs + BigInt(DAY_MS));
  assert.equal(token.maxTimestampMs, nowMs + BigInt(7 * DAY_MS));
  assert.equal(await renew(harness, 'ann', token.hmac, 2 * DAY_MS), DAY_MS);
  assert.equal(await renew(harness, 'bob', token.hmac, HOUR_MS), HOUR_MS);
  assert.equal(await expire(harness, 'bob', token.hmac, 9 * DAY_MS), 7 * DAY_MS);

  const short = await create(harness, 'ann', { maxLifetimeMs: HOUR_MS });
  assert.equal(short.expiryTimestampMs, nowMs + BigInt(HOUR_MS));
  assert.equal(await renew(harness, 'ann', short.hmac), HOUR_MS);
});

test('only the owner and the renewers change a token, until it has expired', async () => {
  const harness = await new Harness({ settings: SECRET }).lead();
  const { hmac } = await create(harness, 'admin', { owner: 'ann', renewers: ['bob'] });
  const unknown = Buffer.alloc(64);
  for (const change of [renew, expire]) {
    assert.equal(await change(harness, 'admin', hmac, HOUR_MS), 'DELEGATION_TOKEN_OWNER_MISMATCH');
    assert.equal(await change(harness, 'ann', unknown, HOUR_MS), 'DELEGATION_TOKEN_NOT_FOUND');
    assert.equal(await change(harness, 'ann', hmac, HOUR_MS), HOUR_MS);
  }
  assert.equal(await expire(harness, 'ann', hmac, 0), 0);
  await harness.pass(1);
  assert.equal(await renew(harness, 'ann', hmac), 'DELEGATION_TOKEN_EXPIRED');
  assert.equal(await expire(harness, 'ann', hmac, 5), 'DELEGATION_TOKEN_EXPIRED');
  assert.equal(await expire(harness, 'ann', hmac, -1), 0);
  assert.equal(await expire(harness, 'ann', hmac, -1), 'DELEGATION_TOKEN_NOT_FOUND');
  assert.equal(harness.image.delegationTokens.tokens.size, 0);
});

test('tokens that have expired can not be used, and are removed within an hour', async () => {
  const harness = await new Harness({ settings: SECRET }).lead();
  const { clock, publisher: metadata } = harness;
  const credentials = new MetadataCredentials({ clock, metadata, tokenPasswords: passwords });
  const { hmac, tokenId } = await create(harness, 'ann', { maxLifetimeMs: 1000 });
  await create(harness, 'ann');
  const login = credentials.token('SCRAM-SHA-256', tokenId);
  assert.equal(login?.token.owner, 'User:ann');
  const { iterations, salt } = login.credential;
  const salted = saltPassword('SCRAM-SHA-256', hmac.toString('base64'), { iterations, salt });
  assert.deepEqual(login.credential, scramCredential('SCRAM-SHA-256', salted, { iterations, salt }));
  assert.equal(credentials.token('SCRAM-SHA-256', 'ann'), undefined);
  const off = new MetadataCredentials({ clock, metadata, tokenPasswords: undefined });
  assert.equal(off.token('SCRAM-SHA-256', tokenId), undefined);

  await harness.pass(1001, 1001);
  assert.equal(credentials.token('SCRAM-SHA-256', tokenId), undefined);
  assert.equal(harness.image.delegationTokens.tokens.size, 2);
  await harness.pass(HOUR_MS, HOUR_MS);
  assert.equal(harness.image.delegationTokens.tokens.size, 1);
});

test('clients see their own tokens, those that they renew, and those that their rights show', async () => {
  const harness = await new Harness({ settings: SECRET }).lead();
  await create(harness, 'ann', { renewers: ['bob'] });
  await create(harness, 'admin', { owner: 'carl' });
  assert.deepEqual(describe(harness, 'ann'), ['ann']);
  assert.deepEqual(describe(harness, 'bob'), ['ann']);
  assert.deepEqual(describe(harness, 'admin'), ['carl']);
  assert.deepEqual(describe(harness, 'eve'), []);
  assert.deepEqual(describe(harness, 'eve', { sees: ['User:carl'] }), ['carl']);
  const all = { sees: ['User:ann', 'User:carl'] };
  assert.deepEqual(describe(harness, 'eve', all), ['ann', 'carl']);
  assert.deepEqual(describe(harness, 'eve', { ...all, owners: ['bob'] }), ['ann']);
  assert.deepEqual(describe(harness, 'eve', { ...all, owners: [] }), []);
});

test('clients that have not logged in, or only with a token, get no tokens', async () => {
  const harness = await new Harness({ settings: SECRET }).lead();
  await create(harness, 'ann');
  const refused = 'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED';
  assert.equal(describe(harness, 'ann', { isTokenAuthenticated: true }), refused);
  assert.equal(describe(harness, 'ann', { listener: 'PLAINTEXT' }), refused);
  assert.equal(describe(harness, 'ANONYMOUS', { listener: 'SSL' }), refused);
  assert.deepEqual(describe(harness, 'ann', { listener: 'SSL' }), ['ann']);
});

test('an owner whose name does not fit into a record is refused, and the controller goes on', async () => {
  const harness = await new Harness({ settings: SECRET }).lead();
  const refused = await create(harness, 'admin', { owner: 'x'.repeat(32_767) }).catch(String);
  assert.match(
    typeof refused === 'string' ? refused : `code ${refused.errorCode}`,
    /INVALID_REQUEST|code 42/,
  );
  assert.equal((await create(harness, 'ann')).principalName, 'ann');
});

test('without a secret key there are no tokens', async () => {
  const harness = await new Harness().lead();
  const asked = request(CreateDelegationTokenRequest, {
    ownerPrincipalType: null,
    ownerPrincipalName: null,
    renewers: [],
    maxLifetimeMs: -1n,
  });
  const from = { owner: 'User:ann', requester: 'User:ann' };
  const answer = await harness.controller.createDelegationToken(asked, from);
  assert.ok(answer instanceof Failure);
  assert.equal(nameOf(answer.code), 'DELEGATION_TOKEN_AUTH_DISABLED');
  assert.equal(await renew(harness, 'ann', Buffer.alloc(64)), 'DELEGATION_TOKEN_AUTH_DISABLED');
  assert.equal(await expire(harness, 'ann', Buffer.alloc(64), -1), 'DELEGATION_TOKEN_AUTH_DISABLED');
});

test('the record of a token has the bytes of Kafka', () => {
  const token = {
    tokenId: 'id',
    owner: 'User:ann',
    requester: 'User:admin',
    renewers: ['User:bob'],
    issuedMs: 1,
    maxMs: 3,
    expiryMs: 2,
  };
  const text = (value: string) => [value.length + 1, ...Buffer.from(value)];
  const time = (value: number) => [0, 0, 0, 0, 0, 0, 0, value];
  // The version of the frame, the type, and the version of the record.
  const start = [1, 10, 0];
  const principals = [...text('User:ann'), ...text('User:admin'), 2, ...text('User:bob')];
  const times = [...time(1), ...time(3), ...time(2)];
  const bytes = [...start, ...principals, ...times, ...text('id'), 0];
  assert.deepEqual([...encodeMetadataRecord(tokenRecord(token))], bytes);
});

test('a user can neither use up all tokens nor fill the metadata with renewers', async () => {
  const harness = new Harness({ settings: SECRET });
  const tokens = Array.from({ length: MAX_TOKENS_OF_USER }, (_, index) =>
    tokenRecord({
      tokenId: `token ${index}`,
      owner: 'User:ann',
      requester: 'User:eve',
      renewers: [],
      issuedMs: 0,
      maxMs: Number.MAX_SAFE_INTEGER,
      expiryMs: Number.MAX_SAFE_INTEGER,
    }),
  );
  harness.quorum.receive(tokens.map(encodeMetadataRecord));
  await harness.lead();
  const refusal = async (requester: string, renewers: readonly string[] = []) => {
    const asked = request(CreateDelegationTokenRequest, {
      ownerPrincipalType: null,
      ownerPrincipalName: null,
      renewers: renewers.map(user),
      maxLifetimeMs: -1n,
    });
    const from = { owner: `User:${requester}`, requester: `User:${requester}` };
    const answer = await harness.controller.createDelegationToken(asked, from);
    return failed(answer) ? nameOf(answer.code) : 'NONE';
  };
  assert.equal(await refusal('eve'), 'POLICY_VIOLATION');
  assert.equal(await refusal('ann'), 'NONE');
  const renewers = Array.from({ length: 5_000 }, (_, index) => `bob ${index}`);
  assert.equal(await refusal('ann', renewers), 'POLICY_VIOLATION');
  assert.equal(await refusal('ann', renewers.slice(0, 100)), 'NONE');
});
